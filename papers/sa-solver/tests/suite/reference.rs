//! Reference values from released code, run in PyTorch with 64-bit floats.
//!
//! - `scxue/SA-Solver` at commit 876f3dd: `SASolver.sample` in mode `few_steps`, and `get_time_steps`.
//! - `LuChengTHU/dpm-solver` at commit 52bc3fb: `DPM_Solver.sample` with the method `multistep`.
//!
//! Both take 8 uniform time steps from 1 to 0.001 on the linear schedule, from x = (0.7, −1.3), with
//! the exact denoiser of [`two_modes`]. The noise of step n is (sin n, cos n).

use harness_testkit::near;
use libm::{cos, sin};
use sa_solver::adams::Prediction::{Data, Noise};
use sa_solver::methods::dpm_multistep;
use sa_solver::schedule::Grid;

use crate::{adams, two_modes};

#[test]
fn the_few_steps_mode_matches_the_authors() {
    for (prediction, predictor, corrector, tau, expected) in [
        (Data, 3, 4, 0.0, [1.361_608_502_62, -1.175_803_881_98]),
        (Data, 2, 2, 0.0, [1.373_468_255_92, -1.184_459_107_73]),
        (Data, 3, 4, 1.0, [-1.073_306_740_02, 1.595_062_797_77]),
        (Data, 2, 2, 0.5, [0.792_317_467_575, -0.815_090_390_194]),
        (Data, 1, 0, 1.0, [-0.742_925_418_788, 1.072_823_923_14]),
        (Noise, 2, 2, 0.5, [-26.017_309_670_1, -56.631_841_565_4]),
    ] {
        let (mut x, mut step) = ([0.7, -1.3], 0.0);
        let mut noise = |out: &mut [f64]| {
            step += 1.0;
            out.copy_from_slice(&[sin(step), cos(step)]);
        };
        let mut solver = adams(tau, prediction, predictor, corrector);
        solver.few_steps = true;
        solver.solve(&Grid::Time.points(8), &two_modes(), &mut noise, &mut x);
        near(&x, &expected, 1e-8);
    }
}

#[test]
fn the_karras_grid_matches_the_authors() {
    // Our last λ is rounded to 4.5576.
    let expected = [-4.382_027, -2.990_401, -1.251_687, 1.066_891, 4.557_715];
    near(&Grid::Karras.released_points(4), &expected, 2e-4);
}

#[test]
fn dpm_solver_matches_its_released_code() {
    for (order, expected) in [
        (2, [1.308_526_611_58, -1.142_478_207_59]),
        (3, [1.326_239_648_57, -1.155_662_800_74]),
    ] {
        let mut x = [0.7, -1.3];
        dpm_multistep(order, &Grid::Time.points(8), &two_modes(), &mut x);
        near(&x, &expected, 1e-8);
    }
}

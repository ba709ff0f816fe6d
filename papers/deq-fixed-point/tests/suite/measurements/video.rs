//! The runner `video`, recomputed from stored videos without a solver.

use deq_fixed_point::frames::Frames;
use deq_fixed_point::network::Network;
use deq_fixed_point::training::Method;

use super::{
    INFERENCE_ITERATIONS, PIXELS, RECURRENT_UPDATES, UPDATES, cells, eleven_frames, flow, iterate,
    optimal_error, run, scenes, total_error, trained,
};

/// Returns four frames of eleven videos. A frame that follows no cut renews `drift`² of the flow's variance.
fn videos(cuts: &[usize], drift: f64) -> Vec<[Frames<f32>; 2]> {
    let rng = &mut cells().stream("videos");
    let mut videos = vec![eleven_frames(rng)];
    for time in 1..4 {
        if cuts.contains(&time) {
            videos.push(eleven_frames(rng));
        } else {
            videos.push(videos[time - 1].clone());
            for frames in &mut videos[time] {
                frames.drift(&scenes(), drift, rng);
            }
        }
    }
    videos
}

/// Returns the squared error at each time. The first frame is always solved from zero.
fn errors(network: &Network<f32>, videos: &[[Frames<f32>; 2]], start: &str) -> Vec<f64> {
    let zero = network.state(PIXELS);
    let mut errors = vec![0.0; videos.len()];
    for group in 0..2 {
        let mut state = zero.clone();
        for (time, groups) in videos.iter().enumerate() {
            let frames = &groups[group];
            state = match (time, start) {
                (1.., "kept") => iterate(network, frames, &state, 1),
                (1.., "copied") => state,
                (1.., "zero") => iterate(network, frames, &zero, 1),
                _ => iterate(network, frames, &zero, INFERENCE_ITERATIONS),
            };
            errors[time] += total_error(frames, &flow(network, &state));
        }
    }
    errors
}

#[test]
fn later_frames_are_compared_with_ordinary_inference_from_zero() {
    let deq = trained(Method::Deq, UPDATES);
    let recurrent = trained(Method::Rnn12, RECURRENT_UPDATES);
    for (network, axes, cuts, start) in [
        (&deq, "method=deq scenes=smooth", vec![], "kept"),
        (&deq, "method=deq scenes=smooth", vec![], "zero"),
        (&deq, "method=deq scenes=smooth", vec![], "copied"),
        (&deq, "method=deq scenes=smooth drift=0.4", vec![], "kept"),
        (&deq, "method=deq scenes=cuts", vec![1, 2, 3], "kept"),
        (&recurrent, "method=rnn-12 scenes=smooth", vec![], "kept"),
    ] {
        let drift = if axes.contains("drift") { 0.4 } else { 0.1 };
        let videos = videos(&cuts, drift);
        let [own, solved] = [start, "solved"].map(|start| errors(network, &videos, start));

        let metrics = run(
            "video",
            &format!("{axes} start={start} videos=11"),
            &[0, 1, 2, 3],
        );
        for (time, groups) in videos.iter().enumerate() {
            metrics.assert_at(time as u64, "error", own[time] / optimal_error(groups));
        }
        metrics.assert(
            "over-solved",
            own[1..].iter().sum::<f64>() / solved[1..].iter().sum::<f64>(),
        );
    }
}

#[test]
fn the_test_network_still_moves_at_the_last_iteration() {
    // Otherwise, a wrong number of iterations would go unnoticed.
    let [frames, _] = eleven_frames(&mut cells().stream("videos"));
    let network = trained(Method::Deq, UPDATES);
    let [before, last] = [INFERENCE_ITERATIONS - 1, INFERENCE_ITERATIONS].map(|steps| {
        let state = iterate(&network, &frames, &network.state(PIXELS), steps);
        total_error(&frames, &flow(&network, &state))
    });
    assert!((last / before - 1.0).abs() > 1e-4, "{before} and {last}");
}

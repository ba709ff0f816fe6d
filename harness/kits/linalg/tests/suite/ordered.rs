//! The plain forms' products, sums and norms.

use faer::{Col, Mat, col, mat, row};
use kit_linalg::ordered::{norm, product, squared_norm, sum};

#[test]
fn small_examples_have_their_exact_values() {
    let a = mat![[1.0, 2.0, 3.0], [4.0, 5.0, -6.0]];
    assert_eq!(product(&a, col![1.0, 0.0, 2.0]), col![7.0, -8.0]);
    assert_eq!(product(&a, a.transpose()), mat![[14.0, -4.0], [-4.0, 77.0]]);

    let values = [sum(&a), squared_norm(&a), norm(row![3.0, -4.0])];
    assert_eq!(values.map(f64::to_bits), [9.0, 91.0, 5.0].map(f64::to_bits));
}

#[test]
fn terms_are_added_in_index_order() {
    // Each 1 is lost beside 2⁵³, unless two of them are added to each other first.
    let large = libm::scalbn(1.0, 53);
    let x = Col::from_fn(100, |i| if i == 0 { large } else { 1.0 });

    assert_eq!(sum(&x).to_bits(), large.to_bits());
    assert_eq!(product(Mat::<f64>::ones(1, 100), &x), col![large]);
}

#[test]
fn a_norm_survives_squares_that_are_out_of_range() {
    for scale in [0.0, libm::scalbn(1.0, -900), libm::scalbn(1.0, 900)] {
        let length = norm(col![3.0 * scale, 4.0 * scale]);
        assert_eq!(length.to_bits(), (5.0 * scale).to_bits());
    }
}

#[test]
#[should_panic(expected = "the shapes do not match")]
fn a_product_checks_the_shapes() {
    product(Mat::<f64>::ones(2, 2), Col::<f64>::ones(3));
}

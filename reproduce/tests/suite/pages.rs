//! Pages that draw on files outside a paper's manifest.

use std::fs;

use crate::world::World;

#[test]
fn report_shows_the_example_and_keeps_a_users_own_page() {
    let world = World::new();
    let report = world.quick_report("mspd");
    fs::write(world.path().join("papers/mspd/EXAMPLE.md"), "Call it.\n").expect("a file");
    world.succeed(&["report", "mspd"]);
    let page = fs::read_to_string(report.join("README.md")).expect("a page");
    assert!(page.contains("## Use the method\n\nCall it.\n"), "{page}");

    let claims = world.path().join("reports/claims.md");
    let table = fs::read_to_string(&claims).expect("a page");
    assert!(table.contains("](quick/mspd/claims/"), "{table}");
    fs::write(&claims, "My notes.").expect("a file");
    world.succeed(&["report", "mspd"]);
    assert_eq!(fs::read_to_string(&claims).expect("a page"), "My notes.");
}

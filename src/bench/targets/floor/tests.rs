//! The links and files of a floor. The experiments test whole floors.

use super::*;

#[test]
fn new_files_take_long_batches_and_bounded_space() {
    let dir = tempfile::tempdir().unwrap();
    let mut files = new_files::NewFiles::create(dir.path(), 1000, 3500).unwrap();
    for bytes in [600, 700, 800, 2500] {
        files.write(bytes).unwrap();
    }
    let written = |bytes: Vec<u8>| bytes.into_iter().filter(|byte| *byte != 0).count();
    let files = ["1", "2", "3", "4"].map(|name| std::fs::read(dir.path().join(name)).ok());
    assert_eq!(files.map(|file| file.map(written)), [None, None, Some(800), Some(2500)]);
}

#[test]
fn a_put_is_acknowledged_by_a_quorum_and_the_slowest_is_not_flooded() {
    let mut leader = Link::new().unwrap();
    let mut followers = [(); 3].map(|()| Link::new().unwrap());
    leader.lead(&mut followers, 2, 1000);
    leader.pass_on(u64::MAX).unwrap();
    let mut acknowledged = Vec::new();
    for (follower, written) in followers.iter_mut().zip([7, 3, 5]) {
        follower.receive().unwrap();
        follower.pass_on(follower.received).unwrap();
        follower.answer(written).unwrap();
        leader.receive().unwrap();
        acknowledged.push(leader.acknowledged());
    }
    assert_eq!(acknowledged, [0, 3, 5]);
    assert_eq!(leader.bytes_sent, 3 * 1000 * followers[0].received, "nothing was lost");
}

#[test]
fn datagrams_of_strangers_are_no_puts() {
    let [mut former, mut leader] = [(); 2].map(|()| Link::new().unwrap());
    let mut follower = [Link::new().unwrap()];
    former.lead(&mut follower, 1, 0);
    leader.lead(&mut follower, 1, 0);
    former.pass_on(9).and_then(|()| leader.pass_on(2)).unwrap();
    follower[0].receive().unwrap();
    assert_eq!(follower[0].received, 2);
}

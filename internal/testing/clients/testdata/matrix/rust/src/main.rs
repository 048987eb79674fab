//! redis-rs in the matrix of clients, see matrix_test.go.

use redis::cluster::{cluster_pipe, ClusterClient, ClusterConnection};
use redis::{Client, Commands};
use std::collections::HashMap;
use std::error::Error;
use std::io::Read;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::Arc;
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);

fn main() -> Result<(), Box<dyn Error>> {
    let urls: Vec<String> = std::env::args().skip(1).map(|a| format!("redis://{a}")).collect();
    let client = ClusterClient::builder(urls.clone()).connection_timeout(5 * SECOND).response_timeout(5 * SECOND).build()?;
    let mut cluster = client.get_connection()?;
    let ended = Arc::new(AtomicBool::new(false));
    let at_end = ended.clone();
    spawn(move || {
        let _ = std::io::stdin().read_to_end(&mut Vec::new());
        at_end.store(true, Ordering::Relaxed);
    });
    let (mut rounds, mut tries, mut last) = (0, 0, false);
    while !last {
        last = ended.load(Ordering::Relaxed);
        let began = Instant::now();
        loop {
            tries += 1;
            match play(&mut cluster, &urls[tries % urls.len()], &format!("redis-rs:{tries}")) {
                Ok(()) => break,
                Err(e) if began.elapsed() > 60 * SECOND => return Err(e),
                Err(_) => sleep(Duration::from_millis(20)),
            }
        }
        rounds += 1;
        if rounds == 1 {
            println!("ready");
        }
        sleep(Duration::from_millis(10));
    }
    println!("redis-rs: {rounds} rounds, {tries} tries");
    Ok(())
}

fn same<T: PartialEq<W> + std::fmt::Debug, W: std::fmt::Debug>(got: T, want: W) -> Result<(), Box<dyn Error>> {
    if got == want { Ok(()) } else { Err(format!("got {got:?}, want {want:?}").into()) }
}

/// One round: every type, a pipeline, a message. The cluster client has no transactions.
fn play(c: &mut ClusterConnection, node: &str, name: &str) -> Result<(), Box<dyn Error>> {
    let key = |suffix: &str| format!("{name}:{suffix}");
    same::<String, _>(c.set_ex(key("string"), "x", 60)?, "OK")?;
    same::<String, _>(c.get(key("string"))?, "x")?;
    same::<String, _>(c.hset_multiple(key("hash"), &[("a", 1), ("b", 2)])?, "OK")?;
    same::<HashMap<String, i64>, _>(c.hgetall(key("hash"))?, HashMap::from([("a".into(), 1), ("b".into(), 2)]))?;
    same::<i64, _>(c.rpush(key("list"), &["a", "b"])?, 2)?;
    same::<Vec<String>, _>(c.lrange(key("list"), 0, -1)?, ["a", "b"])?;
    same::<i64, _>(c.sadd(key("set"), &["a", "b"])?, 2)?;
    same::<bool, _>(c.sismember(key("set"), "a")?, true)?;
    same::<i64, _>(c.zadd_multiple(key("zset"), &[(2, "b"), (1, "a")])?, 2)?;
    same::<Vec<String>, _>(c.zrange(key("zset"), 0, -1)?, ["a", "b"])?;
    same::<String, _>(c.xadd(key("stream"), "1-1", &[("a", 1)])?, "1-1")?;
    same::<i64, _>(c.xlen(key("stream"))?, 1)?;

    let mut pipe = cluster_pipe();
    for i in 0..20 {
        pipe.set_ex(format!("{name}{i}"), i, 60).ignore();
    }
    pipe.query::<()>(c)?;

    // The cluster client has no subscriptions: those of any node hear everything.
    let mut one = Client::open(node)?.get_connection_with_timeout(SECOND)?;
    one.set_read_timeout(Some(SECOND))?;
    let mut subscriber = one.as_pubsub();
    subscriber.subscribe(name)?;
    c.publish::<_, _, ()>(name, "hello")?;
    same::<String, _>(subscriber.get_message()?.get_payload()?, "hello")
}

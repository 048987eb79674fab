# A diverged replica is not elected. Another replica is, and a repaired one can be again.
cluster a a1 a2, b b1, c c1
diverge a1 b1
wait 1s
crash a
expect a2 serves shard a
expect a1 follows a2
crash b
expect the log says could not apply a command of its master
wait 10s
expect nobody serves shard b
failover b1 force
expect b1 serves shard b
repair a1
wait 1s
crash a2
expect a1 serves shard a

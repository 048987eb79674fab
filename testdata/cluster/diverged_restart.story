# A primary restarts without data. It neither promotes nor overwrites its only replica, which has diverged.
cluster a a1 a2, b b1, c c1
diverge a1 b1
wait 1s
crash b
wipe b
start b
never b serves shard b
expect the log says but has diverged
wait 15s
expect b1 follows b
failover b1 force
expect b1 serves shard b
expect b follows b1

# A replica with less data does not take over by itself either.
stop a2
wait 200ms
crash a
resume a2
wipe a
start a
never a1 serves shard a
wait 15s
expect a2 follows a
failover a2 force
expect a2 serves shard a

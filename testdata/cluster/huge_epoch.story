# A member claims all slots with an epoch that cannot be: its nodes.conf is damaged, or it lies.
# The others go on without believing it, and can still elect.
cluster a a1, b b1, c c1
node d
meet d by a
expect all agree
never nobody serves shard b
claim d 4000000000000000000
expect the log says which is treated as 0
replay
expect a a1 b b1 c c1 agree
expect a serves shard a
crash a
expect a1 serves shard a
start a
expect a follows a1
expect b says ok

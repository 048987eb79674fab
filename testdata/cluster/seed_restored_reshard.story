# All nodes were restored from snapshots of different moments of a reshard. The source still had the keys of slots
# that the target's snapshot did not claim yet.
seed 58 of TestSimulationRestoredCluster

// Package chaos breaks a cluster of real processes in every way that a data centre knows, and proves from outside what became of
// the writes. A story is a few lines:
//
//	c := chaos.Start(t, chaos.Plan{Server: ours, Primaries: 3, Replicas: 1, Timeout: time.Second, Apart: true})
//	load := c.Load()
//	old := c.Shards[0].Primary()
//	c.Isolate(old)
//	c.Shards[0].AwaitFailover(old)
//	c.Heal()
//	c.AwaitWhole()
//	load.End().MustHold()
//
// Words:
//
//   - World: where a test program runs (world.go): network and processes of its own, so that it may cut what it likes, and so that
//     nothing is left when it ends, however it ends.
//   - Cluster, Shard, Node: the processes. With Apart every node has a host of its own on one router, and the router loses what
//     the story wants lost (network.go) or delays it (delay.go); clients still reach every node, as they would from elsewhere.
//   - Step: a fault or its end, one call, one line in the log with its time (faults.go, weather.go).
//   - Scene: some steps that begin and end with a whole cluster; a seed makes an endless order of them (scenes.go).
//   - Load: clients that write and know what was acknowledged (load.go). Appenders push numbered elements to lists (appends.go),
//     counters set, read and increment single keys (registers.go). WideLoad (workloads.go) adds key and hash field TTLs with
//     eviction (expiring.go), blocking pops (queue.go) and large values (large.go), and compares replicas with their primaries.
//   - Confirmed: a write that all replicas of its shard have, says WAIT. Such a write may not be lost while one of its holders lives.
//     Any other acknowledged write may be, and is counted: plain ones, and those that WAIT 1 says one of several replicas has (copied).
//   - Watch: asks every node all the time whether it would take a write (watch.go).
//   - Turn: the time in which one node took writes under one epoch. Turns of a shard may not overlap, except after FORCE or
//     TAKEOVER; the time from a kill to the next turn is how long a failover takes.
//
// A Plan with Compression has a data set of twice maxmemory (ballast.go), which WideLoad checks after each scene.
//
// Restarts (restarts.go) moves replicas and slots, so it has a workload of its own that follows them (ledger.go). It restarts whole
// shards from outdated data files. resync_test.go loses a primary while its replica has the data only on disk.
//
// redis_cli_test.go runs redis-cli and valkey-cli against slots that migrate only atomically, with the same workload.
//
// A Schedule (schedule.go) stops, kills and starts the nodes of one asynchronous shard, in the same way for clusternode and Redis.
//
// An OutageRound (outage_judge.go) impairs a node that stays alive (impairments.go), and adds crashes, restarts and
// partitions. PlayOutage (outage.go) requires that the shard then accepts writes by itself if it has a good copy, and
// otherwise after the advice of `cluster check` (outage_operator.go). ROUNDS is how many rounds are drawn.
//
// A Plan with Voters has fixed voters (voters.go), and more scenes: changes of the voters, faults of a witness, and the loss of a zone
// (voter_scenes.go).
//
// A Plan with Standbys has two regions with a delay between them (regions.go). regions_test.go switches between them,
// regions_loss_test.go loses one and follows the runbooks, and regions_trials_linux_test.go measures the costs.
//
// Sharing (shared.go) changes shared users, settings and libraries during faults, and logs in to nodes while they start.
//
// A Plan with Proxy has non-cluster clients (proxy_load.go), whose writes must not be lost, repeated or reordered (proxy_judge.go), and
// scenes with slot migrations (proxy_scenes.go). Tenants (tenants.go) join that load with equal key and channel names
// (proxy_channel.go).
//
// A searchLoad (search_load_test.go) compares random queries with package searchmodel during writes, expiry, faults and reshards.
//
// An archiveTrial (archive_restores.go) writes transactions (archive_load.go) during faults, destroys the nodes, and restores random
// times from their archive. archive_judge.go compares each slot with the clients' record.
//
// A Fleet (fleet.go) runs the autopilot as Kubernetes would: all nodes have one file, and each start gets a new address. Volume rounds
// (volume_rounds.go) lose, restore, clone and fill its volumes (fleet_volumes.go), and run the commands that the autopilot then names
// (fleet_recovery.go). DamageFile (damage.go) changes a byte in a file of any stopped node.
//
// Sentinel tests use a Deployment in place of a Cluster: three hosts that each run a node and a sentinel (deployment.go, sentinel.go),
// optionally with mock DNS servers (resolver.go) or a virtual IP that a client-reconfig-script moves (virtualip.go).
//
// networks_draw_test.go draws and builds networks with NAT, IPv6, names and changing addresses. networks_test.go runs
// the same steps in them with clusternode, Redis and Valkey. NETWORKS is how many are drawn.
//
// production_test.go runs docs/start/production.md on hosts with stand-ins for ssh, scp and systemctl (production_hosts_test.go).
// month_test.go lets ordinary events happen to that set-up, one after another (month_events_test.go), under load
// (month_load_test.go). It counts the time without service, the actions and the warnings. MONTHS is how many are drawn.
//
// The judges (judge of appends.go, linearizable of registers.go, overlaps of watch.go) are pure functions with tests of their own,
// and stories with redis-server show that they find what is wrong: it loses a data set when a primary comes back empty at once, and
// takes writes that waited for a stopped primary.
//
// What the tests read from the environment: SERVER, the server to break (clusternode, or one of testserver.OracleNames); SEED,
// REPLICAS, DURABILITY and CHAOSTIME of the random story; TRIALS, how often each failover is measured; AGAINST, the server whose sentinels are
// measured beside ours; NICE, the niceness of redis-benchmark; TENANTS=0, to test the proxy without tenants and fixed voters.
//
// Start reading at stories_test.go, then cluster.go.
package chaos

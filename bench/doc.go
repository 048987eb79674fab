//go:build linux

// Command bench compares clusternode with Redis, Valkey, another clusternode binary or itself, and prints each ratio with
// a 95% confidence interval. It runs only on Linux. It finds the reference servers in $ORACLES, and builds clusternode
// unless $CLUSTERNODE_BIN names a binary.
//
//	go run ./bench                                   the sections of bench/results.md
//	go run ./bench -record                           the same, and replace the results in the documentation
//	go run ./bench -sections ops -update             replace only the results of one section
//	go run ./bench -baseline ./old                   also the ratio to an earlier build
//	go run ./bench -sections scaling                 throughput on 1, 2, 4, ... server CPUs
//	go run ./bench -quick                            a smoke test
//	go run ./bench -sections ops -against self       check that the machine is quiet enough
//	go run ./bench -sections ops -against ./old -only "MGET|MSET"
//	go run ./bench -sections sweep                   every data command; see bench/sweep.md
//	go run ./bench -sections restart -rounds 1       the time without writes when a primary is killed and restarted
//	go run ./bench -sections acl -against redis72
//	go run ./bench -sections bus -against valkey91   60 idle nodes; over a minute per round
//	go run ./bench -sections bullmq                  needs Node.js and npm
//	go run ./bench -sections proxy -against redis88  needs twemproxy
//	go run ./bench -sections archive                 the archive on against off; needs SeaweedFS
//	go run ./bench -sections size-shard,size-cluster 50 million keys and 100 nodes; needs 12 GB of memory
//	go run ./bench workloads                         random applications; see uneven.go and bench/workloads.md
//	go run ./bench compression -records FILE         value-compression on real data; see bench/compression.md
//
// # How a run works
//
// A section is one kind of measurement, and a case is one of its workloads, such as "GET 64 B, pipeline 16". A contender
// is a server binary; all get the same directives. If the servers have several CPUs, ops, paced and mixes also run
// a variant of each reference server with I/O threads, and report the better setting. A yardstick has its own ratio and
// never counts as a peer: the binary of -baseline, and the floor, which only reads and writes sockets (floor.go).
//
// Each section runs for several rounds (main.go). Every round starts new processes, because memory layout and hash seeds
// make one process faster than another for as long as it lives. Within a round, most closed loops alternate between the
// servers in short turns (turns.go). A round yields one value per case and contender. The ratio and its interval come
// from those paired values (stats.go), and a row is a win or a loss only if the interval excludes 1 (row.go).
// Open loops take longer turns while the other servers are suspended (paced.go).
//
// The servers and the load generator run on the same machine, on separate CPUs where the section allows it
// (placement.go). The generator is one thread of package load, or several in the scaling section. If the "load" column
// is above 95%, the generator limited the throughput.
//
// Server CPU time is the kernel's CPU clock of the process, which includes garbage collection, background
// threads and threads that have ended. Memory per key is the growth of RssAnon, or of VmRSS in the memory section.
//
// The results go to standard output as tables, to -json with the value of every round, and to -svg as a chart.
// summary.go selects the rows for the chart and the manual, and results.go renders all of them.
// bench/README.md describes the method's limits.
//
// # Adding a measurement
//
// Add a workload to workloads.go, or a function to the sections table in main.go. The function measures one round: it
// starts the contenders, measures them with config.alternate or in balanced order, and calls Report.add. Each row needs
// a name that is unique and the same in every round.
package main

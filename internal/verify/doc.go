// Package verify checks that a replica has the same data as its primary, while clients write.
//
// Under the gate, the primary begins a scan of its keyspace and appends a message to the replication stream. Each
// replica begins its own scan when it reaches that message, so all of them hash the data of the same offset. A second
// message has the primary's sum, with which each replica compares its own. Messages are arguments of PING, which Redis
// and older releases ignore. A scan gives way to any snapshot.
//
// A mismatch changes no data. `cluster verify` fetches the sums of the buckets, and names the keys with another scan.
//
// service.go has the jobs and the command, primary.go and replica.go the two sides, and notice.go what a replica tells
// its primary. schedule.go implements repl-verify-interval. Package digest computes the hashes. The service's mutex is
// taken after the gate and after the archive's mutex.
package verify

// Package clustertest starts a real cluster for a Go test and injects faults into it:
//
//	c := clustertest.Start(t, clustertest.Options{Primaries: 3, Replicas: 1})
//	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs()})
//	c.Owner("greeting").Kill() // what does the program under test do now?
//
// Each node is a process, so Kill is kill -9 and Pause is SIGSTOP. Goroutines could not be stopped
// at an arbitrary instruction or made to lose unwritten data. There is no binary to build or
// install: the test program executes itself again, and this package's init function turns that
// process into a node before TestMain or any test runs.
//
// The nodes listen on free ports of 127.0.0.1. They exit when the test ends or the test program
// dies. Partition needs no privileges, because the nodes themselves refuse and close the
// connections that cross the partition.
//
// Each method waits until its operation is complete, and fails the test if it does not complete.
// Call the methods only from the test's goroutine.
//
// # Where to start
//
// Start with the examples. cluster.go has the options, starts the cluster and waits for its state,
// and agreement.go waits until the nodes agree on a slot's owner. faults.go has the faults of a
// single node, network.go has network partitions (called cuts), and node.go is the main function of
// a node's process.
package clustertest

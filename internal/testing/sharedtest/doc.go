// Package sharedtest tests shared settings, users and libraries as an operator uses them: with server processes, their
// commands, INFO and the probes. The package has only tests, with the build tag integration.
//
// Each test forms a small cluster with fixed voters and an authenticated bus, and then changes, stops and restarts its
// nodes. The simulation in package cluster covers the protocol under faults.
//
// Start reading at cluster_test.go, which has the helpers.
package sharedtest

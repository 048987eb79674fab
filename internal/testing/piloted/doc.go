// Package piloted tests the autopilot with server processes on the loopback interface: formation, scaling, the return
// of emptied and forgotten nodes, CLUSTER AUTOPILOT and the HTTP probes. The package has only tests, and they need only Go.
//
// Start reading at cluster_test.go, which has the helpers, and then at scale_test.go.
package piloted

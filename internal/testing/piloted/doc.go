// Package piloted tests the autopilot with server processes on the loopback interface: formation, scaling, the return
// of emptied and forgotten nodes, CLUSTER AUTOPILOT and the HTTP probes. The package has only tests, with the build tag integration.
//
// Start reading at cluster_test.go, which has the helpers, and then at scale_test.go.
package piloted

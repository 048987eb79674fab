// Package proxied tests proxy-port as an application uses it: with server processes and ordinary connections. The
// package has only tests, with the build tag integration.
//
// Each test forms a cluster of three shards in which database 0 is sharded and the others are pinned. Real
// applications are tested in package clients, faults in package chaos, and the replies of all commands in difftest.
//
// Start reading at cluster_test.go, which has the helpers.
package proxied

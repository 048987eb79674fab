// Package containers tries docker-compose.yml as its users do: with a real engine, a client on the host and one in a container.
//
// recommended_test.go, sentinel_test.go, autopilot_test.go and archive_test.go do the same for the files under examples.
//
// The tests have the build tag docker. `.ci/docker` runs them; it starts an engine where none runs.
//
// Words:
//
//   - Host: where the tests run; it reaches the nodes through published ports.
//   - Inside: a container on the nodes' network. The test program is run there, too, since the image has nothing but the node.
//
// Start reading at compose_test.go.
package containers

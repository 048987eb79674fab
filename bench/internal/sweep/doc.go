// Package sweep draws workloads for every data command, to find the ones that are slower than in Redis. It does no I/O;
// the sweep section of the benchmark sends its requests and measures the servers.
//
// commands.txt has the commands, and describes its own format (catalog.go). A seed turns each of its lines into several
// cases (draw.go). A case has a shape: the number of elements in a key, the kind of their values, the number of
// repeated arguments, and the protocol. The shapes of a line lie on both sides of each encoding's limits.
// requests.go encodes a case's data and requests, which never depend on replies, so all servers get the same bytes.
//
// A golden test freezes the cases of one seed, so that results stay comparable.
package sweep

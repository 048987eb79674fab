// Package s3server starts a real S3 server, SeaweedFS, for tests that have the build tag oracle. A [Front] between
// the server and its clients simulates outages, and [Server.Flaky] fails single requests.
//
// Start at server.go. .ci/oracles installs the server, and $ORACLES or $SEAWEEDFS_SERVER says where it is. Give every
// client the endpoint and [Credentials], or it would contact AWS.
package s3server

// Package s3server starts a real S3 server, SeaweedFS, for tests that have the build tag oracle. A [Front] between
// the server and its clients simulates outages.
package s3server

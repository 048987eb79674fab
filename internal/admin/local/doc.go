// Package local is `clusternode local`: a cluster, or a primary with replicas and sentinels, in one process.
//
// options.go parses the command line, and local.go starts and stops the nodes. form.go joins them into a cluster with the
// steps of package topology, and sentinel.go sets up the sentinels. access.go handles passwords and TLS, and
// proxy.go the proxy ports.
//
// Start reading at local.go.
package local

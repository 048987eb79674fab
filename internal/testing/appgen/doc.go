// Package appgen draws a random application from a seed, and generates its requests. `make workloads` sends them to
// clusternode, Redis and Valkey, and compares the resources that they use. The package does no I/O.
//
// An App (app.go) is a deployment and a few data sets (dataset.go). A Generator (generator.go) takes the data sets
// through the phases of growth, changing sizes and deletion; commands.go has the commands for each data type.
// Requests never depend on replies or on the time, so every server gets the same bytes. drift.go generates the long
// run of a cache with shifting sizes.
//
// The generator is frozen by a golden test, so that a seed means the same work in every measurement.
package appgen

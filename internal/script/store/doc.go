// Package store keeps a node's function libraries, and implements the subcommands of FUNCTION
// and SCRIPT that load, list and delete libraries and cached scripts. Package script compiles and
// runs them. The commands that run or stop a script need a worker, and are in package server.
//
// Libraries have no lock. Their registry is immutable and may be read from any
// goroutine. It is replaced only under the gate, because libraries are part of the dataset.
//
// Start with Libraries in libraries.go. commands.go has the subcommands, and change.go lets
// package sharing apply them to the libraries of a whole cluster. replicator.go copies the cached scripts of
// proxy clients between nodes, and tenants.go gives each tenant its own cache and replicator.
//
// A tenant's libraries are not part of the dataset, and need no gate. tenant_functions.go compiles them from the shared
// state, and tenant_change.go computes their next version.
package store

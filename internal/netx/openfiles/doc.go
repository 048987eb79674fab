// Package openfiles divides the system's limit of open files between a node's own needs and its clients.
//
// The node's needs follow from its configuration: listeners, event loops, data files and HTTP
// servers. Clients and cluster bus links share the rest. As in Redis, a start lowers maxclients to
// fit, and CONFIG SET refuses a value that does not.
//
// Start reading at [Budget].
package openfiles

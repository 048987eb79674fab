// Package setup defines the recommended set-up of a cluster, and writes it to a directory for `clusternode init`.
//
// The directory stays with the operator, and each node gets only its own folder:
//
//	ca.crt, ca.key   the certificate authority
//	profile          the addresses and the password, for the tools
//	template.conf    the directives that all nodes have; added nodes get them too
//	HOST-PORT/       clusternode.conf, ca.crt, node.crt, node.key and data/
//
// # Invariants
//
// No key is replaced, and a secret only by the one that the running cluster has. Adding a node creates a folder and
// lists its address in the profile. The first standby region also appends cluster-active-region to the template. A
// renewal replaces only node.crt. Everything is validated before the first file is written, and a failed run removes
// what it has created.
//
// Start with recommended.go, which lists the directives, and write.go. nodes.go parses the hosts and assigns their
// ports, conf.go builds the configuration files, certificates.go signs, and secrets.go asks a running cluster.
// members.go keeps the profile current, and rebuild.go the folder of a host that is set up again.
// volumes.go handles folders that are mount points, and regions.go the standby regions.
package setup

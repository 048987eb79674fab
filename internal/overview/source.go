package overview

import "crypto/tls"

// ClientName is the name of the dashboard's connections. Their administrative commands are kept out of the slow log.
const ClientName = "clusternode-dashboard"

// Source says how to read a cluster.
type Source struct {
	// Entry returns the client address of the first node, and the TLS configuration for all nodes or nil.
	Entry func() (address string, secure *tls.Config)
	// User and Password are sent to every node, even if the password is empty.
	User, Password string
}

// Sink receives what is read from a Source.
type Sink interface {
	SetState(*State)
	// WantsSlots reports whether somebody looks at the metrics of slots, which are expensive to read.
	WantsSlots() bool
	SetSlots([]SlotValues)
}

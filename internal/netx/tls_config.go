package netx

import "crypto/tls"

// TLS holds the configurations that one reading of the tls-* directives gives. It is immutable.
type TLS struct {
	Server *tls.Config // accepts clients as tls-auth-clients says
	Peer   *tls.Config // accepts other nodes, and always requires a certificate
	Client *tls.Config // connects to other nodes
}

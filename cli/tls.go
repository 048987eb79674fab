package cli

import (
	"crypto/tls"

	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
)

// tlsOptions are those of redis-cli.
type tlsOptions struct {
	on, insecure           bool
	sni, cacert, cert, key string
}

// config is nil for plain connections.
func (o *tlsOptions) config() (*tls.Config, error) {
	if !o.on {
		if *o != (tlsOptions{}) {
			return nil, topology.Usagef("--insecure, --sni, --cacert, --cert and --key require --tls")
		}
		return nil, nil
	}
	c := &tls.Config{ServerName: o.sni, InsecureSkipVerify: o.insecure}
	if o.cacert != "" && !o.insecure {
		roots, err := netx.ReadAuthorities(o.cacert)
		if err != nil {
			return nil, topology.Usagef("--cacert: %v", err)
		}
		// Nodes are known by addresses that change, which certificates of one's own seldom name. So, as redis-cli has it, who signed
		// them is enough. With the authorities of the system it is not: they sign for everybody.
		c.InsecureSkipVerify = true
		c.VerifyConnection = func(s tls.ConnectionState) error { return roots.VerifyServer(s.PeerCertificates) }
	}
	if (o.cert == "") != (o.key == "") {
		return nil, topology.Usagef("--cert and --key must be used together")
	}
	if o.cert != "" {
		pair, err := netx.ReadKeyPair(o.cert, o.key)
		if err != nil {
			return nil, topology.Usagef("--cert %s, --key %s: %v", o.cert, o.key, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

package cli

import (
	"crypto/tls"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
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
	c, err := client.TLSOptions{Insecure: o.insecure, SNI: o.sni, CACert: o.cacert, Cert: o.cert, Key: o.key}.Config()
	if err != nil {
		return nil, topology.Usagef("%v", err)
	}
	return c, nil
}

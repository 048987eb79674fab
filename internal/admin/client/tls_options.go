package client

import (
	"crypto/tls"
	"errors"
	"fmt"

	"clusternode/internal/netx"
)

// TLSOptions are those of redis-cli, after which errors name them.
type TLSOptions struct {
	Insecure               bool
	SNI, CACert, Cert, Key string
}

// Config reads the files.
func (o TLSOptions) Config() (*tls.Config, error) {
	c := &tls.Config{ServerName: o.SNI, InsecureSkipVerify: o.Insecure}
	if o.CACert != "" && !o.Insecure {
		roots, err := netx.ReadAuthorities(o.CACert)
		if err != nil {
			return nil, fmt.Errorf("--cacert: %w", err)
		}
		// Nodes are known by addresses that change, which certificates of one's own seldom name. So, as redis-cli has it, who signed
		// them is enough. With the authorities of the system it is not: they sign for everybody.
		c.InsecureSkipVerify = true
		c.VerifyConnection = func(s tls.ConnectionState) error { return roots.VerifyServer(s.PeerCertificates) }
	}
	if (o.Cert == "") != (o.Key == "") {
		return nil, errors.New("--cert and --key must be used together")
	}
	if o.Cert != "" {
		pair, err := netx.ReadKeyPair(o.Cert, o.Key)
		if err != nil {
			return nil, fmt.Errorf("--cert %s, --key %s: %w", o.Cert, o.Key, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

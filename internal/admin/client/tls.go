package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
)

// StartTLS begins TLS on a connection to a node.
func StartTLS(ctx context.Context, nc net.Conn, addr string, c *tls.Config) (net.Conn, error) {
	if c.ServerName == "" {
		c = c.Clone()
		c.ServerName, _, _ = net.SplitHostPort(addr)
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	t := tls.Client(nc, c)
	err := t.HandshakeContext(ctx)
	if err == nil {
		return t, nil
	}
	nc.Close()
	if errors.As(err, new(tls.RecordHeaderError)) || errors.Is(err, context.DeadlineExceeded) { // Redis waits for the end of the line
		return nil, HandshakeError{addr}
	}
	return nil, fmt.Errorf("%s: %w", addr, err)
}

package load

import (
	"context"
	"net"
	"os"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx"
)

// secure completes a TLS handshake on a copy of the connection's descriptor.
func (r *runner) secure(c *conn) error {
	fd, err := unix.Dup(c.fd)
	if err != nil {
		return err
	}
	f := os.NewFile(uintptr(fd), "server")
	defer f.Close()
	nc, err := net.FileConn(f)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), r.plan.Stall)
	defer cancel()
	if c.tls, err = netx.Handshake(ctx, nc, r.plan.TLS); err != nil {
		return err
	}
	err = setUp(c.tls, r.plan.Setup)
	c.tls.Release()
	if r.plain == nil {
		r.plain = make([]byte, len(r.buf)+netx.MaxRecord)
	}
	return err
}

// write sends what the socket takes of b.
func (c *conn) write(b []byte) (int, error) {
	if c.tls == nil {
		return rawWrite(c.fd, b)
	}
	return c.tls.Send(func(ciphertext []byte) (int, error) { return rawWrite(c.fd, ciphertext) }, b)
}

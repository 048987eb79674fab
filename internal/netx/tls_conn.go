package netx

import (
	"crypto/tls"
	"io"
	"net"
	"sync"
	"syscall"
	"time"
)

const (
	// MaxRecord is the most plaintext in one TLS record, in bytes.
	MaxRecord = 16 << 10
	// MaxSealed is the most plaintext that a connection encrypts ahead of its socket.
	MaxSealed = 4 * MaxRecord
)

// TLSConn is an established TLS connection. Unlike a tls.Conn it survives a write timeout,
// its Close never blocks, and an event loop can drive it with Decrypt and Send.
//
// Bytes count as written only when the socket has taken all their ciphertext. After a short
// write, more bytes than were reported may already be encrypted, so the next write must
// continue with the same bytes.
type TLSConn struct {
	session *tls.Conn
	link    link

	writeMu sync.Mutex // guards the fields below
	buf     *[]byte    // pooled; nil while nothing is unsent
	unsent  []byte     // the ciphertext in buf that the socket has not taken
	sealed  int        // plaintext bytes that are encrypted but not reported as written
}

// newTLSConn prepares a handshake. role is tls.Server or tls.Client.
func newTLSConn(nc net.Conn, role func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) *TLSConn {
	c := &TLSConn{link: link{Conn: nc}}
	c.session = role(&c.link, cfg)
	return c
}

// Read implements net.Conn. After Unpoll, it returns all records that have arrived and fit, instead of one.
func (c *TLSConn) Read(p []byte) (int, error) {
	n, err := c.session.Read(p)
	socket, ok := c.link.Conn.(immediate)
	if !ok || err != nil {
		return n, err
	}
	more, _ := c.readArrived(socket, p[n:]) // the session repeats an error other than errNoInput at the next call
	return n + more, nil
}

// readArrived reads the records that have arrived and fit, without waiting.
func (c *TLSConn) readArrived(socket immediate, p []byte) (n int, err error) {
	c.link.arrived = socket
	for err == nil && n < len(p) {
		var more int
		more, err = c.session.Read(p[n:])
		n += more
	}
	c.link.arrived = nil
	return n, err
}

// PauseReading is that of a connection from Unpoll. On other connections it does nothing.
func (c *TLSConn) PauseReading(d time.Duration) {
	if socket, ok := c.link.Conn.(immediate); ok {
		socket.PauseReading(d)
	}
}

// Write implements net.Conn.
func (c *TLSConn) Write(p []byte) (int, error) { return c.Send(c.link.Conn.Write, p) }

// Send encrypts p and passes the ciphertext to write, until write takes less than it was given.
// It returns the number of bytes of p that were sent.
func (c *TLSConn) Send(write func([]byte) (int, error), p []byte) (int, error) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	for sent := 0; ; {
		if err := c.flush(write); err != nil || c.buf != nil {
			return sent, err
		}
		n := min(c.sealed, len(p)-sent)
		c.sealed -= n
		if sent += n; sent == len(p) {
			return sent, nil
		}
		var err error
		if c.sealed, err = c.session.Write(p[sent:min(len(p), sent+MaxSealed)]); err != nil {
			return sent, err
		}
		c.takeQueued()
	}
}

// takeQueued makes the session's output the unsent ciphertext, of which there must be none.
func (c *TLSConn) takeQueued() {
	if c.buf = c.link.take(); c.buf != nil {
		c.unsent = *c.buf
	}
}

func (c *TLSConn) flush(write func([]byte) (int, error)) error {
	if c.buf == nil {
		return nil
	}
	n, err := write(c.unsent)
	if c.unsent = c.unsent[n:]; len(c.unsent) == 0 {
		ciphertextPool.Put(c.buf)
		c.buf, c.unsent = nil, nil
	}
	return err
}

// Decrypt consumes ciphertext that the caller has read from a released socket, and stores the
// plaintext of all complete records in dst. dst must be MaxRecord bytes longer than ciphertext.
// The error is io.EOF if the peer has ended its output.
func (c *TLSConn) Decrypt(dst, ciphertext []byte) (n int, err error) {
	if len(dst) < len(ciphertext)+MaxRecord {
		return 0, io.ErrShortBuffer
	}
	c.link.input = ciphertext
	for len(c.link.input) > 0 && err == nil {
		var more int
		more, err = c.session.Read(dst[n:])
		n += more
	}
	c.link.input = nil
	if err == errNoInput {
		err = nil
	}
	return n, err
}

// Release closes the underlying connection without ending the session. The caller has duplicated
// its descriptor, and may use only Decrypt, Send, End and State until Attach.
func (c *TLSConn) Release() {
	c.link.Conn.Close()
	c.link.Conn, c.link.mode = nil, released
}

// Attach undoes Release: nc is the same socket.
func (c *TLSConn) Attach(nc net.Conn) { c.link.Conn, c.link.mode = nc, attached }

// End sends the closing alert, unless a write is incomplete. write must not block.
func (c *TLSConn) End(write func([]byte) (int, error)) {
	if !c.writeMu.TryLock() {
		return
	}
	defer c.writeMu.Unlock()
	if c.buf == nil && c.session.CloseWrite() == nil {
		c.takeQueued()
		_ = c.flush(write) // the socket is closed next in any case
	}
}

// Close implements net.Conn.
func (c *TLSConn) Close() error {
	if socket, ok := c.link.Conn.(immediate); ok {
		c.End(socket.writeNow)
	} else if tcp := TCP(c); tcp != nil {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { // fails if it is closed already
				c.End(func(b []byte) (int, error) {
					n, err := syscall.Write(int(fd), b)
					return max(n, 0), err
				})
			})
		}
	}
	return c.link.Conn.Close()
}

// State describes the session.
func (c *TLSConn) State() tls.ConnectionState { return c.session.ConnectionState() }

// NetConn returns the underlying connection.
func (c *TLSConn) NetConn() net.Conn { return c.link.Conn }

func (c *TLSConn) LocalAddr() net.Addr                { return c.link.Conn.LocalAddr() }
func (c *TLSConn) RemoteAddr() net.Addr               { return c.link.Conn.RemoteAddr() }
func (c *TLSConn) SetDeadline(t time.Time) error      { return c.link.Conn.SetDeadline(t) }
func (c *TLSConn) SetReadDeadline(t time.Time) error  { return c.link.Conn.SetReadDeadline(t) }
func (c *TLSConn) SetWriteDeadline(t time.Time) error { return c.link.Conn.SetWriteDeadline(t) }

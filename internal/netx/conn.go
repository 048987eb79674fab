package netx

import (
	"bufio"
	"cmp"
	"context"
	"net"
	"time"

	"clusternode/resp"
)

// Conn is a RESP connection to another node. It never sends a request twice: after an error, the request may have run.
type Conn struct {
	net.Conn
	In     *bufio.Reader
	Limits resp.ReplyLimits
}

// NewConn returns a Conn with the default limits for replies.
func NewConn(nc net.Conn) *Conn { return &Conn{nc, bufio.NewReader(nc), resp.DefaultReplyLimits} }

// ReadReply reads the next reply. An error reply is a value, not an error.
func (c *Conn) ReadReply() (resp.Value, error) { return resp.ReadValue(c.In, c.Limits) }

// Exchange sends one request and reads its reply, unless ctx ends first. It closes the connection after an error or an
// error reply, so that no request can follow a refused login or receive a late reply.
func (c *Conn) Exchange(ctx context.Context, request []byte) (reply resp.Value, err error) {
	return c.ExchangeWith(ctx, request, c.ReadReply)
}

// ExchangeWith is Exchange with another way to read the reply.
func (c *Conn) ExchangeWith(ctx context.Context, request []byte, read func() (resp.Value, error)) (reply resp.Value, err error) {
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) }) // fails only if c is closed
	if _, err = c.Write(request); err == nil {
		reply, err = read()
	}
	if !stop() {
		err = cmp.Or(err, ctx.Err())
	}
	if err != nil || reply.IsError() {
		c.Close()
	}
	return reply, err
}

// AppendCommand appends a command in RESP.
func AppendCommand(b []byte, words ...string) []byte {
	w := resp.Writer{Buf: b}
	w.Strings(words)
	return w.Buf
}

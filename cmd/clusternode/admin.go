package main

import (
	"bufio"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"time"

	"clusternode/resp"
)

// adminClient speaks RESP to one node of this machine.
type adminClient struct {
	port int
	nc   net.Conn
	in   *bufio.Reader
}

// adminTimeout bounds every dial and reply.
const adminTimeout = 10 * time.Second

// adminAccess is what a node requires of its clients.
type adminAccess struct {
	user, password string      // user is empty for the default user
	tls            *tls.Config // nil for plain TCP
}

func dialAdmin(host string, port int, access adminAccess) (*adminClient, error) {
	nc, err := net.DialTimeout("tcp", net.JoinHostPort(host, strconv.Itoa(port)), adminTimeout)
	if err != nil {
		return nil, err
	}
	if access.tls != nil {
		nc = tls.Client(nc, access.tls) // The first command performs the handshake, within its deadline.
	}
	c := &adminClient{port: port, nc: nc, in: bufio.NewReader(nc)}
	if access.password != "" {
		auth := []string{"AUTH", access.password}
		if access.user != "" {
			auth = []string{"AUTH", access.user, access.password}
		}
		if _, err := c.do(auth...); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// do sends one command; an error reply is an error.
func (c *adminClient) do(args ...string) (resp.Value, error) {
	w := resp.Writer{}
	w.Strings(args)
	if err := c.nc.SetDeadline(time.Now().Add(adminTimeout)); err != nil {
		return resp.Value{}, err
	}
	if _, err := c.nc.Write(w.Buf); err != nil {
		return resp.Value{}, err
	}
	v, err := resp.ReadValue(c.in, resp.DefaultReplyLimits)
	if err == nil && v.IsError() {
		err = errors.New(v.Str)
	}
	return v, err
}

func (c *adminClient) close() { c.nc.Close() }

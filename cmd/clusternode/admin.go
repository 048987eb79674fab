package main

import (
	"bufio"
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

func dialAdmin(host string, port int, password string) (*adminClient, error) {
	nc, err := net.DialTimeout("tcp", net.JoinHostPort(host, strconv.Itoa(port)), adminTimeout)
	if err != nil {
		return nil, err
	}
	c := &adminClient{port: port, nc: nc, in: bufio.NewReader(nc)}
	if password != "" {
		if _, err := c.do("AUTH", password); err != nil {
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

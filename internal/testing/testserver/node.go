package testserver

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
)

// A Node runs commands for the functions that form a cluster. It may report an error reply as a value or as an error.
// *Server and *Conn are nodes, so a server in the test's own process, or one that needs a login, can take part too.
type Node interface {
	Do(args ...string) (Value, error)
}

// Endpoint makes a Node of a function.
type Endpoint struct {
	Host string // where other nodes reach this one; empty means 127.0.0.1
	Send func(args ...string) (Value, error)
}

// OnPort returns the node that listens on a port of 127.0.0.1.
func OnPort(port int) Endpoint { return at(net.JoinHostPort(loopback, strconv.Itoa(port))) }

func at(addr string) Endpoint {
	return Endpoint{Send: func(args ...string) (Value, error) { return Do(addr, args...) }}
}

// Do calls Send.
func (e Endpoint) Do(args ...string) (Value, error) { return e.Send(args...) }

func (e Endpoint) busHost() string { return cmp.Or(e.Host, loopback) }
func (s *Server) busHost() string  { return s.host }

// hostOf returns the IP address for CLUSTER MEET. A node cannot report its own before it has met another node.
func hostOf(n Node) string {
	if located, ok := n.(interface{ busHost() string }); ok {
		return located.busHost()
	}
	return loopback
}

// ask returns the text of a reply. An error reply is an error.
func ask(n Node, args ...string) (string, error) {
	v, err := n.Do(args...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%q: %s", args, v.Str)
	}
	return v.Str, err
}

// Do sends one command on a connection of its own; an error reply is an error.
func (s *Server) Do(args ...string) (Value, error) { return doOnce(s.Dial, s.Addr, args) }

// Do is Server.Do for an address.
func Do(addr string, args ...string) (Value, error) {
	return doOnce(func() (*Conn, error) { return Dial(addr) }, addr, args)
}

func doOnce(dial func() (*Conn, error), addr string, args []string) (Value, error) {
	c, err := dial()
	if err != nil {
		return Value{}, err
	}
	defer c.Close()
	v, err := c.Do(args...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%s %q: %s", addr, args, v.Str)
	}
	return v, err
}

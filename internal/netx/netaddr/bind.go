package netaddr

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"syscall"
)

// Listen opens a TCP listener for one entry of the bind directive, given without
// its "-" prefix. The socket serves one address family only, so that "0.0.0.0"
// does not accept IPv6 and can be listed together with "::".
func Listen(address string, port int) (net.Listener, error) {
	network := "tcp4"
	if strings.Contains(address, ":") {
		network = "tcp6"
	}
	if address == "*" || address == "::*" {
		address = ""
	}
	config := net.ListenConfig{KeepAlive: -1} // callers set their own
	return config.Listen(context.Background(), network, net.JoinHostPort(address, strconv.Itoa(port)))
}

// Unavailable reports whether Listen failed because this host lacks the address
// or its family. Only then may an optional entry be skipped: a port in use means
// that another process would answer at this node's address.
func Unavailable(err error) bool {
	return errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EPROTONOSUPPORT)
}

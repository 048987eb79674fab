//go:build !linux

package netx

import "net"

// Unpoll returns nc. Only on Linux does it replace the connection.
func Unpoll(nc net.Conn) net.Conn { return nc }

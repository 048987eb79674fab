package listen

import (
	"net"
	"slices"
	"strconv"
	"strings"
)

// OwnAddress is where a node reaches its own port, given the words of bind. It prefers a loopback address, which
// protected mode admits, and an address that is not optional.
func OwnAddress(bind []string, port int) string {
	rank := func(word string) (r int) {
		host, optional := strings.CutPrefix(word, "-")
		if ip := net.ParseIP(ownHost(host)); host != "localhost" && !ip.IsLoopback() {
			r++
		}
		if optional {
			r += 2
		}
		return r
	}
	host := "127.0.0.1"
	if len(bind) > 0 {
		host = ownHost(strings.TrimPrefix(slices.MinFunc(bind, func(a, b string) int { return rank(a) - rank(b) }), "-"))
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

func ownHost(address string) string {
	switch address {
	case "*", "0.0.0.0":
		return "127.0.0.1"
	case "::*", "::":
		return "::1"
	}
	return address
}

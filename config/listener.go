package config

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// listenerCodec keeps port, "announce" and host:port of each further client
// listener of a cluster node.
type listenerCodec struct{}

const announceWord = "announce"

func (listenerCodec) kind() string { return "list of <port> announce <host:port>" }

func (listenerCodec) parse(words []string, prev Value) (Value, error) {
	if len(words) == 1 && words[0] == "" {
		return Value{}, nil
	}
	if len(words)%3 != 0 {
		return Value{}, wording("Invalid listener, expected <port> announce <host:port>")
	}
	list := slices.Clone(prev.list)
	for ; len(words) > 0; words = words[3:] {
		port, ok := portNumber(words[0])
		if !ok {
			return Value{}, wording("Invalid listener port")
		}
		if !strings.EqualFold(words[1], announceWord) {
			return Value{}, wording("Invalid listener, expected <port> announce <host:port>")
		}
		host, digits, err := net.SplitHostPort(words[2])
		announced, ok := portNumber(digits)
		if err != nil || !ok || !announceable(host) {
			return Value{}, wording("Invalid listener announce address, expected host:port")
		}
		for i := 0; i < len(list); i += 3 {
			if list[i] == port {
				return Value{}, wording("Two listeners have the same port")
			}
		}
		list = append(list, port, announceWord, net.JoinHostPort(host, announced))
	}
	return Value{list: list}, nil
}

// announceable: an IP address without a zone, which means something on this
// machine only, or a name.
func announceable(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return host != "" && hostname(Value{str: host}) == nil
	}
	return ip.Zone() == ""
}

// portNumber is a port in its one spelling.
func portNumber(word string) (string, bool) {
	n, err := strconv.ParseUint(word, 10, 16)
	return strconv.FormatUint(n, 10), err == nil && n > 0
}

func (listenerCodec) format(v Value) string { return strings.Join(v.list, " ") }

func (listenerCodec) lines(name string, v, _ Value) []line {
	var out []line
	for i := 0; i < len(v.list); i += 3 {
		out = append(out, line{name + " " + strings.Join(v.list[i:i+3], " "), true})
	}
	return out
}

// ClusterListener is a port on which clients are told other addresses than on
// the node's own port.
type ClusterListener struct {
	Port          int
	AnnouncedHost string
	AnnouncedPort int
}

// ClusterListeners reads cluster-listener, in the order of its lines.
func (c *Config) ClusterListeners() []ClusterListener {
	words := c.Strings("cluster-listener")
	var out []ClusterListener
	for i := 0; i < len(words); i += 3 {
		var l ClusterListener
		l.Port, _ = strconv.Atoi(words[i])
		host, port, _ := net.SplitHostPort(words[i+2])
		l.AnnouncedHost = host
		l.AnnouncedPort, _ = strconv.Atoi(port)
		out = append(out, l)
	}
	return out
}

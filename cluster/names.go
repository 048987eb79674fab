package cluster

import (
	"cmp"
	"strings"
)

// Redis allows more characters in cluster-announce-ip and in node names than the
// first release accepts in a record or in nodes.conf, and that release closes a
// link that carries one. Such values use separate record tags, which it skips,
// and are left out of nodes.conf.

// validHostAlias accepts a hostname that may contain underscores, as the names of
// containers often do.
func validHostAlias(s string) bool { return s != "" && validChars(s, "-._") }

// validExtendedName accepts every value of cluster-announce-human-nodename and
// cluster-shard-name.
func validExtendedName(s string) bool {
	return len(s) <= maxName && !strings.ContainsFunc(s, func(c rune) bool { return c <= ' ' || c == 0x7f || c == ',' })
}

// nameTag chooses the record tag for a node name or shard name.
func nameTag(name string, plain, extended byte) byte {
	if validHumanName(name) {
		return plain
	}
	return extended
}

// announcedHost is the host that peers and clients connect to.
func (r *Record) announcedHost() string { return cmp.Or(r.HostAlias, r.Host) }

func (r *Record) busAddress() Address { return Address{r.announcedHost(), r.BusPort} }

package cluster

import (
	"cmp"
	"fmt"
	"strings"
)

// Redis allows more characters in cluster-announce-ip and in node names than the
// first release accepts in a record or in nodes.conf, and that release closes a
// link that carries one. Such values use separate record tags, which it skips,
// and are left out of the node lines of nodes.conf. Hosts are saved in node-aliases.

// validHostAlias accepts a hostname that may contain underscores, as the names of
// containers often do.
func validHostAlias(s string) bool { return s != "" && validChars(s, "-._") }

// validExtendedName accepts every value of cluster-announce-human-nodename and
// cluster-shard-name.
func validExtendedName(s string) bool {
	return len(s) <= maxName && !strings.ContainsFunc(s, func(c rune) bool { return c <= ' ' || c == 0x7f || c == ',' })
}

// place is equal for nodes that are known to run on one machine.
func (r *Record) place() string { return cmp.Or(r.machine, r.Host) }

// validZone accepts every value of availability-zone.
func validZone(s string) bool {
	return len(s) <= maxName && !strings.ContainsFunc(s, func(c rune) bool { return c < ' ' || c == 0x7f })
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

func appendConfAliases(b []byte, nodes []*node, self *node) []byte {
	sep := " " + varAliases + " "
	for _, n := range nodes {
		if n != self && n.rec.HostAlias != "" {
			b = fmt.Appendf(b, "%s%s:%s", sep, n.id, n.rec.HostAlias)
			sep = ","
		}
	}
	return b
}

// parseAliases reads the value of node-aliases.
func (s *Saved) parseAliases(text string) error {
	s.aliases = map[string]string{}
	for item := range strings.SplitSeq(text, ",") {
		id, alias, _ := strings.Cut(item, ":")
		if !ValidID(id) || !validHostAlias(alias) || len(s.aliases) >= maxMembers {
			return fmt.Errorf("bad entry %.100q", item)
		}
		s.aliases[id] = alias
	}
	return nil
}

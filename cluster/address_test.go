package cluster

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func listeningOn(bound string) *ListenAddrs {
	parse := func(list string) (ips []netip.Addr) {
		for ip := range strings.FieldsSeq(list) {
			ips = append(ips, netip.MustParseAddr(ip))
		}
		return ips
	}
	return &ListenAddrs{Bound: parse(bound), Interfaces: parse("127.0.0.1 ::1 fe80::1 10.0.0.1 10.0.0.2 fd00::1")}
}

func TestAnnouncesOnlyWhereItListens(t *testing.T) {
	for name, c := range map[string]struct{ bound, saved, links, want string }{
		"source is not bound":       {"10.0.0.2", "", "10.0.0.1", "10.0.0.2"},
		"loopback is bound too":     {"127.0.0.1 10.0.0.2", "", "10.0.0.1", "10.0.0.2"},
		"IPv4 wildcard, IPv6 link":  {"0.0.0.0", "", "fd00::1", "10.0.0.1"},
		"IPv6 wildcard, IPv4 link":  {"::", "", "10.0.0.1", "fd00::1"},
		"interface added later":     {"0.0.0.0", "", "10.0.0.7", "10.0.0.7"},
		"saved beats a guess":       {"10.0.0.2 10.0.0.3", "10.0.0.3", "10.0.0.1", "10.0.0.3"},
		"saved is still local":      {"0.0.0.0", "10.0.0.2", "", "10.0.0.2"},
		"saved left the host":       {"0.0.0.0", "10.0.0.9", "", ""},
		"saved is no longer bound":  {"127.0.0.1", "10.0.0.1", "", "127.0.0.1"},
		"saved was announced":       {"0.0.0.0", "old.test", "", ""},
		"remote peer after a local": {"0.0.0.0", "", "127.0.0.1 10.0.0.1 127.0.0.1", "10.0.0.1"},
	} {
		saved, err := ParseConf([]byte(id40("1") + " " + c.saved + ":7000@17000 myself,master - 0 0 0 connected\n"))
		require.NoError(t, err)
		m := New(Config{NodeTimeout: time.Second, Port: 7000, Listen: listeningOn(c.bound)}, saved, time.Second, 1)
		peer := withPeer(m, "2", nil)
		for local := range strings.FieldsSeq(c.links) {
			m.LinkUp(time.Second, peer.id, peer.rec.Version.Boot, local, "")
		}
		require.Contains(t, string(m.Ready().View.AppendNodes(nil, Entrance{})), " "+c.want+":7000@17000 myself", name)
	}
}

func TestAddressTaken(t *testing.T) {
	m := lone(nil)
	peer := withPeer(m, "2", nil)
	nodes := func() string { return string(m.view().AppendNodes(nil, Entrance{})) }
	m.AddressTaken(time.Second, peer.id, Address{"10.0.0.9", 17000})
	require.NotContains(t, nodes(), "noaddr", "not its address")
	m.AddressTaken(time.Second, peer.id, peer.rec.busAddress())
	require.Contains(t, nodes(), peer.id+" :0@0 master,noaddr ")
	require.Contains(t, string(m.conf()), peer.id+" 10.0.0.2:7000@17000,")
	m.LinkUp(time.Second, peer.id, peer.rec.Version.Boot, "", "")
	require.Contains(t, nodes(), peer.id+" 10.0.0.2:7000@17000 master ")
}

func TestExtendedNames(t *testing.T) {
	m := lone(func(c *Config) { c.AnnounceIP, c.AnnounceHumanNodename, c.ShardName = "node_1", "pod/é", "zone/a" })
	m.learnAddress("10.0.0.1", true)
	require.Contains(t, string(m.Ready().View.AppendNodes(nil, Entrance{})), " node_1:7000@17000 ")
	require.Contains(t, string(m.conf()), " 10.0.0.1:7000@17000,,shard-id=", "the first release can read this")
	rec, err := ParseRecord(m.own.encoded)
	require.NoError(t, err)
	require.Equal(t, []string{"10.0.0.1", "node_1", "pod/é", "zone/a"}, []string{rec.Host, rec.HostAlias, rec.HumanName, rec.ShardName})

	conf := []byte(id40("1") + " node_1:7000@17000,,nodename=pod/1 myself,master - 0 0 0 connected\n" +
		id40("2") + " node_2:7000@17000 master - 0 0 0 connected\n")
	for range 2 { // Redis' file, then our copy of it
		saved, err := ParseConf(conf)
		require.NoError(t, err)
		r := New(m.cfg, saved, time.Second, 1).Ready()
		require.Equal(t, []Peer{{id40("2"), Address{"node_2", 17000}}}, r.Peers)
		conf = r.Save.Text
	}
}

package member

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/netx/netaddr"
)

func TestSeedsFollowTheMembers(t *testing.T) {
	node := func(id, ip, name string) cluster.Contact {
		return cluster.Contact{ID: id, IP: ip, Hostname: name, TLSPort: 1, BusPort: 10001}
	}
	a, b, c := node("a", "10.0.0.1", "A.test"), node("b", "10.0.0.2", "b.test"), node("c", "10.0.0.3", "c.test")
	d := cluster.Contact{ID: "d", IP: "fd00::4", Hostname: "d.test", TLSPort: 2, BusPort: 9}
	const ips, names = "10.0.0.1:1 10.0.0.2:1 10.0.0.3:1", "a.TEST:1 b.test:1 c.test:1"
	type members = []cluster.Contact
	for name, step := range map[string]struct {
		seeds string
		now   members
		want  string
	}{
		"no change":         {ips, members{a, b, c, d}, ips},
		"forgotten":         {ips, members{b, c}, "10.0.0.2:1 10.0.0.3:1"},
		"replaced":          {ips, members{b, c, d}, "10.0.0.2:1 10.0.0.3:1 [fd00::4]:2@9"},
		"replaced by name":  {names, members{b, c, d}, "b.test:1 c.test:1 d.test:2@9"},
		"the only seed":     {"10.0.0.1:1", members{b, c}, "10.0.0.2:1 10.0.0.3:1"},
		"rebuilt":           {ips, members{node("e", a.IP, ""), b, c}, ips},
		"moved":             {ips, members{node("a", "10.0.0.9", ""), b, c}, "10.0.0.2:1 10.0.0.3:1 10.0.0.9:1"},
		"moved with a name": {names, members{node("a", "10.0.0.9", "a.test"), b, c}, names},
		"never a member":    {"all.test:1 10.0.0.8:1 bad a.test:1", members{b}, "all.test:1 10.0.0.8:1 bad b.test:1"},
	} {
		f := seedFollower{members: step.now, secure: true, wasMember: func(host string, port int) bool {
			return slices.Contains(addressesOf(a), netaddr.Node{Host: host, Port: port})
		}}
		require.Equal(t, step.want, strings.Join(f.follow(strings.Fields(step.seeds)), " "), name)
	}
}

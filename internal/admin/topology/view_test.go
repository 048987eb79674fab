package topology

import (
	"errors"
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/slots"
)

func TestParseNodes(t *testing.T) {
	lines, err := ParseNodes("a1 10.0.0.1:7000@17000,one.example myself,master - 0 0 3 connected 0-5460 7000 [93->-b2] [77-<-b2]\n" +
		"b2 ::1:7001@27001,,shard-id=x slave,fail a1 1 2 4 disconnected\n" +
		"c3 :0@0 handshake - 0 0 0 connected\n")
	require.NoError(t, err)
	require.Len(t, lines, 3)
	a, b := lines[0], lines[1]
	require.Equal(t, "10.0.0.1", a.Host)
	require.Equal(t, "0-5460 7000", a.Slots.String())
	require.Equal(t, map[slots.Slot]string{93: "b2"}, a.Migrating)
	require.Equal(t, map[slots.Slot]string{77: "b2"}, a.Importing)
	require.True(t, a.Linked && !a.Replica() && a.Has("myself") && a.Epoch == 3)
	require.Equal(t, []any{"::1", 7001, 27001, "a1"}, []any{b.Host, b.Port, b.Bus, b.Primary})
	require.True(t, b.Has("fail") && b.Replica() && !b.Linked)
	for _, bad := range []string{
		"a1", "a1 nothing master - 0 0 0 connected", "a1 h:x master - 0 0 0 connected", "a1 h:1@x master - 0 0 0 connected",
		"a1 h:1@2 master - 0 0 x connected", "a1 h:1@2 master - 0 0 0 connected 5-x", "a1 h:1@2 master - 0 0 0 connected [5-b2]",
		"a1 h:1@2 master - 0 0 0 connected [99999->-b2]",
	} {
		_, err := ParseNodes(bad)
		require.Error(t, err, bad)
	}
}

func TestProblems(t *testing.T) {
	kinds := func(v *View) (out []health.Kind) {
		for _, p := range v.Problems() {
			out = append(out, p.Kind)
		}
		return out
	}
	a, b := member(t, "a", "0-9999"), member(t, "b", "10000-16383")
	require.Empty(t, kinds(agree(a, b)))

	b = member(t, "b", "10000-16382")
	require.Equal(t, []health.Kind{KindUncovered}, kinds(agree(member(t, "a", "0-9999"), b)))

	b = member(t, "b", "9999-16383")
	require.Equal(t, []health.Kind{kindOwners}, kinds(agree(member(t, "a", "0-9999"), b)))

	a, b = member(t, "a", "0-9999"), member(t, "b", "10000-16383")
	a.Migrating = map[slots.Slot]string{5: "b"}
	v := agree(a, b)
	require.Equal(t, []health.Kind{kindOpen}, kinds(v))
	require.Contains(t, v.Problems()[0].Text, "slot 5 is migrating from a:1 to b:1")

	v = agree(member(t, "a", "0-9999"), member(t, "b", "10000-16383"))
	v.Nodes[1].Peers = v.Nodes[1].Peers[1:]
	require.Equal(t, []health.Kind{kindDisagreement}, kinds(v))

	v = agree(member(t, "a", "0-9999"), member(t, "b", "10000-16383"))
	v.Nodes[1].Conn, v.Nodes[1].Err = nil, errors.New("it is down")
	require.Equal(t, []health.Kind{KindUnreachable, KindUncovered}, kinds(v))
}

func TestFind(t *testing.T) {
	v := agree(member(t, "abc1", ""), member(t, "abd2", ""))
	v.Nodes[1].Addr = net.JoinHostPort("127.0.0.1", "7001")
	for name, want := range map[string]int{"abc1": 0, "abc": 0, "ABD": 1, "7001": 1, "127.0.0.1:7001": 1} {
		n, err := v.Find(name)
		require.NoError(t, err, name)
		require.Same(t, v.Nodes[want], n, name)
	}
	_, err := v.Find("ab")
	require.ErrorContains(t, err, "matches 2 nodes")
	_, err = v.Find("")
	require.ErrorContains(t, err, "no node of the cluster")
}

func TestDescribe(t *testing.T) {
	a, b, c := member(t, "a", ""), member(t, "b", ""), member(t, "c", "")
	port := func(*Node) string { return "port" }
	require.NoError(t, describe(nil, 3, port))
	require.EqualError(t, describe([]gap{{a, c}, {a, b}, {b, c}}, 3, port), "no other node can reach c:1 on its port\na:1 cannot reach b:1 on its port")
}

func TestReshardHidesNoLastingGap(t *testing.T) {
	var doubts SlotDoubts
	for _, look := range []struct {
		owned    string
		reported bool
	}{{"1-16383", true}, {"1-16383", true}, {"0-16382", false}, {"2-16383", false}, {"1-16382", true}} {
		n := member(t, "a", look.owned)
		n.Info = new("role:master")
		problems, _ := agree(n).Diagnose(true, &doubts)
		require.Equal(t, look.reported, slices.Contains(kindsOf(problems), health.Uncovered), look.owned)
	}
}

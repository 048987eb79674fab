package monitor

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
	"clusternode/slots"
)

// polledCluster is primaries with one replica each that answer the monitor.
type polledCluster struct {
	addrs []string
	rows  []string // of CLUSTER NODES, without the myself flag

	refusing sync.Map // by index: the error that a node gives to every command
	hung     sync.Map // indexes of the nodes that no longer reply
}

func polledID(i int) string { return fmt.Sprintf("%040x", i+1) }

func startPolledCluster(t testing.TB, nodes int) *polledCluster {
	c := &polledCluster{}
	var listeners []net.Listener
	for i := range nodes {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		t.Cleanup(func() { ln.Close() })
		role := fmt.Sprintf("master - 0 0 1 connected %d-%d", i*slots.Count/nodes, (i+2)*slots.Count/nodes-1)
		if i%2 == 1 {
			role = "slave " + polledID(i-1) + " 0 0 1 connected"
		}
		listeners, c.addrs = append(listeners, ln), append(c.addrs, ln.Addr().String())
		c.rows = append(c.rows, fmt.Sprintf("%s %s@1,host-%d %s\n", polledID(i), ln.Addr(), i, role))
	}
	for i, ln := range listeners {
		go func() {
			for nc, err := ln.Accept(); err == nil; nc, err = ln.Accept() {
				go c.serve(i, nc)
			}
		}()
	}
	return c
}

func (c *polledCluster) serve(i int, nc net.Conn) {
	defer nc.Close()
	for in := bufio.NewReader(nc); ; {
		command, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		if _, hung := c.hung.Load(i); hung {
			continue
		}
		var w resp.Writer
		refusal, refuses := c.refusing.Load(i)
		switch name := command.Elems[0].Str; {
		case refuses:
			w.Error(refusal.(string))
		case name == "AUTH", name == "HELLO":
			w.OK()
		case name == "INFO":
			w.BulkString("run_id:1\r\nused_memory:100\r\nmaster_link_status:up\r\nmaster_repl_offset:30\r\nslave_repl_offset:10\r\ndb0:keys=3,expires=0\r\n")
		case name == "CLUSTER" && command.Elems[1].Str == "NODES":
			own := strings.NewReplacer(" master", " myself,master", " slave", " myself,slave").Replace(c.rows[i])
			w.BulkString(strings.Join(c.rows[:i], "") + own + strings.Join(c.rows[i+1:], ""))
		default:
			w.Error("NOPERM no")
		}
		if _, err := nc.Write(w.Buf); err != nil {
			return
		}
	}
}

// lastState is an overview.Sink.
type lastState struct{ *overview.State }

func (s *lastState) SetState(state *overview.State) { s.State = state }
func (s *lastState) WantsSlots() bool               { return false }
func (s *lastState) SetSlots([]overview.SlotValues) {}

// monitor returns a function that runs rounds until the state meets a condition.
func (c *polledCluster) monitor(t testing.TB) (until func(func(*overview.State) bool) *overview.State) {
	ctx, cancel := context.WithCancel(context.Background())
	var sink lastState
	m := newDashboard(ctx, overview.Source{User: "default", Entry: func() (string, *tls.Config) { return c.addrs[0], nil }}, &sink)
	t.Cleanup(func() { cancel(); m.tasks.Wait() })
	return func(ok func(*overview.State) bool) *overview.State {
		poll.Passes(t, func(t *poll.Attempt) {
			m.round()
			require.True(t, ok(sink.State), "%+v", sink.Health)
		})
		return sink.State
	}
}

func allAnswer(st *overview.State) bool {
	for _, n := range st.Nodes {
		if n.State != overview.NodeOK {
			return false
		}
	}
	return st.Health.Status == overview.Healthy
}

func TestMonitorFiveHundredNodes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	st := startPolledCluster(t, 500).monitor(t)(allAnswer)
	require.Equal(t, "All 16,384 slots are served by 250 primaries with 250 replicas.", st.Health.Text)
	require.Equal(t, polledID(0), st.Self)
	require.Contains(t, st.Notes, "This user may not run SLOWLOG GET on 500 nodes.")
	for i, n := range st.Nodes {
		require.Equal(t, polledID(i), n.ID)
		require.Equal(t, fmt.Sprint("host-", i), n.Hostname)
		require.EqualValues(t, 3, n.Metrics.Keys)
	}
	require.EqualValues(t, 20, *st.Nodes[1].Replication.LagBytes)
	require.EqualValues(t, 25000, *st.History[len(st.History)-1].Memory)
}

func TestMonitorGoesOnWithoutAHungNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := startPolledCluster(t, 4)
	until := c.monitor(t)
	before := until(allAnswer)
	c.hung.Store(2, true)
	st := until(func(st *overview.State) bool {
		time.Sleep(50 * time.Millisecond)
		memory := st.History[len(st.History)-1].Memory // It lacks a node whose reply has missed this round.
		return st.Nodes[2].State == overview.NodeStale && len(st.Problems) == 2 && memory != nil && *memory == 200
	})
	require.Equal(t, before.Nodes[2].LastReply, st.Nodes[2].LastReply)
	require.NotNil(t, st.Nodes[2].Metrics, "the last metrics stay")
	require.Greater(t, st.Nodes[0].LastReply, before.Nodes[0].LastReply)
	require.Equal(t, overview.Degraded, st.Health.Status, "its peers are still linked to it")
	require.Contains(t, st.Problems[0].Text, "unreachable (timeout)")
}

func TestMonitorWithoutAReplyOfItsOwnNode(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"NOPERM no", "LOADING now", "BUSY script", ""} {
		c := startPolledCluster(t, 2)
		if c.refusing.Store(0, reply); reply == "" {
			c.hung.Store(0, true)
		}
		st := c.monitor(t)(func(st *overview.State) bool { return strings.Contains(st.Health.Text, reply) })
		require.Equal(t, overview.Unknown, st.Health.Status)
		require.Empty(t, st.Nodes)
	}
}

func TestMonitorWithAPrimaryThatRefuses(t *testing.T) {
	t.Parallel()
	for reply, want := range map[string]overview.Status{"WRONGPASS no": overview.Warning, "LOADING now": overview.Down} {
		c := startPolledCluster(t, 4)
		until := c.monitor(t)
		until(allAnswer)
		c.refusing.Store(2, reply)
		st := until(func(st *overview.State) bool {
			return strings.Contains(st.Nodes[2].Error, reply) && st.Health.Status == want
		})
		require.Equal(t, want == overview.Warning, st.Problems[0].Kind == "not-checked", st.Problems)
		require.Equal(t, want == overview.Warning, strings.Contains(st.Problems[0].Text, "Create it on the other"))
		require.Equal(t, want == overview.Warning, st.Nodes[2].Metrics == nil, "a refused user keeps nothing")
	}
}

func TestPanicEndsOnlyTheMonitor(t *testing.T) {
	source := overview.Source{Entry: func() (string, *tls.Config) { return "", nil }}
	require.ErrorContains(t, Run(t.Context(), source, nil), "panic")
	m := newDashboard(t.Context(), source, nil)
	m.start(func() {
		_ = new(topology.View).Each([]*topology.Node{nil}, func(n *topology.Node) error { return n.Err })
	})
	m.tasks.Wait()
	require.ErrorContains(t, context.Cause(m.ctx), "panic")
}

func BenchmarkMonitorFiveHundredNodes(b *testing.B) {
	until := startPolledCluster(b, 500).monitor(b)
	for b.Loop() {
		until(allAnswer)
	}
}

func TestSkimNodes(t *testing.T) {
	skim := func(rows ...string) skimmed {
		s, err := skimNodes(strings.Join(rows, "\n"))
		require.NoError(t, err)
		return s
	}
	a := skim("a :1@2,name myself,master,nofailover - 0 0 1 connected 0-9 [5->-b]", "b :3@4 master - 7 8 2 connected 10", "c :5@6 handshake - 0 0 0 disconnected")
	b := skim("b :3@4 myself,master - 0 0 2 connected 10", "a :1@2 master,fail? - 1 2 1 connected 0-9")
	require.Equal(t, a.fingerprint, b.fingerprint)
	require.NotEqual(t, a.fingerprint, skim("b :3@4 myself,master - 0 0 2 connected 9-10", "a :1@2 master - 1 2 1 connected 0-8").fingerprint)
	require.Empty(t, a.doubted)
	require.Equal(t, []string{"a"}, b.doubted)
	require.Equal(t, "name", a.hostname)
	require.Equal(t, []overview.Migration{{Source: "a", Target: "b", Slots: [][2]int{{5, 5}}, State: "migrating"}}, keyByKeyMigrations(&a.own))
}

func TestRates(t *testing.T) {
	var r rates
	add := func(second int64, run string, gets int) counters {
		r.add(fmt.Sprintf("run_id:%s\r\ninstantaneous_ops_per_sec:9\r\nkeyspace_hits:%[2]d\r\ncmdstat_get:calls=%[2]d,usec=%d,usec_per_call=3.00\r\n"+
			"cmdstat_cluster|nodes:calls=%[2]d,usec=999\r\n", run, gets, 3*gets), time.Unix(second, 0))
		return r.perSecond
	}
	require.Equal(t, counters{calls: 9}, add(1, "a", 100))
	require.Equal(t, counters{calls: 50, microseconds: 150, hits: 50}, add(3, "a", 200))
	require.Equal(t, counters{calls: 9}, add(5, "a", 10), "CONFIG RESETSTAT")
	require.Equal(t, counters{calls: 9}, add(7, "b", 1000), "a restart")
	r.add("run_id:b\r\nproxy_commands:0\r\n", time.Unix(8, 0))
	r.add("run_id:b\r\nproxy_commands:60\r\n", time.Unix(10, 0))
	require.Equal(t, counters{proxied: 30}, r.perSecond)
}

func TestProblemCommands(t *testing.T) {
	p := overviewOf(topology.Problem{Kind: topology.KindUnreachable, Text: "slot 1 is open\nRemove it:" + topology.CommandLine(nil, "del-node", "a b")}, false)
	require.Equal(t, "Slot 1 is open. Remove it:", p.Text)
	require.Equal(t, []string{"clusternode cluster del-node 'a b'"}, p.Commands)
	require.Empty(t, p.Steps)

	text := "Look:" + topology.CommandLine(nil, "check") + "\nThen repair it:" + topology.CommandLine(nil, "fix")
	require.Equal(t, []overview.Step{
		{Text: "Look:", Commands: []string{"clusternode cluster check"}},
		{Text: "Then repair it:", Commands: []string{"clusternode cluster fix"}},
	}, overviewOf(topology.Problem{Text: text}, true).Steps)
}

// FuzzParseReading gives the same reply to every probe. The result must have a JSON form.
func FuzzParseReading(f *testing.F) {
	f.Add("a :1@2 myself,master - 0 0 1 connected 0-9 [5->-b]\nb", []byte("*1\r\n*2\r\n:5\r\n*2\r\n$9\r\nkey-count\r\n:1\r\n"))
	f.Add("a :1@2 myself,master - 0 0 1 connected", []byte("*1\r\n*6\r\n+operation\r\n+EXPORT\r\n+message\r\n+1 of 0 keys sent\r\n+slot_ranges\r\n+1-2\r\n"))
	f.Add("a :1@2 myself,slave b 0 0 1 connected", []byte("+cmdstat_a:calls=1,usec=\r\n"))
	f.Fuzz(func(t *testing.T, nodes string, raw []byte) {
		v, err := resp.ReadValue(bufio.NewReader(bytes.NewReader(raw)), resp.ReplyLimits{MaxBulk: 1 << 10, MaxElems: 100, MaxDepth: 8})
		if err != nil {
			return
		}
		m := newDashboard(t.Context(), overview.Source{Entry: func() (string, *tls.Config) { return ":1", nil }}, nil)
		q := m.question(m.entry, time.Now())
		replies := []resp.Value{{Str: nodes}}
		for range q.probes[1:] {
			replies = append(replies, v)
		}
		if r, err := parseReading(q, replies); err == nil {
			m.take(&m.entry.link, r)
			if stats, err := readSlotStats(bufio.NewReader(bytes.NewReader(raw))); err == nil {
				m.take(&m.entry.slotsLink, &reading{slots: stats})
			}
			m.adopt()
			_, err = json.Marshal([]any{m.state(m.view(r.at), r.at), m.slotValues(r.at)[2].Values[:10]})
			require.NoError(t, err)
		}
	})
}

func TestOnlyRunningExportsAreShown(t *testing.T) {
	move := func(fields ...string) (v resp.Value) {
		for _, f := range fields {
			v.Elems = append(v.Elems, resp.Value{Str: f})
		}
		return v
	}
	moves := []resp.Value{
		move("operation", "EXPORT", "slot_ranges", "100-200", "target_node", "b", "state", "snapshotting", "message", "3 of 4 keys sent"),
		move("operation", "EXPORT", "slot_ranges", "300-300", "target_node", "b", "state", "success", "message", ""),
		move("operation", "IMPORT", "slot_ranges", "400-400", "target_node", "a", "state", "snapshotting", "message", ""),
	}
	got := atomicMigrations(resp.Value{Elems: moves})
	require.Len(t, got, 1)
	require.Equal(t, [][2]int{{100, 200}}, got[0].Slots)
}

func TestWatcherGoesOnWithoutItsFirstNode(t *testing.T) {
	t.Parallel()
	c := startPolledCluster(t, 4)
	peers, err := topology.ParseNodes(strings.Join(c.rows[:2], ""))
	require.NoError(t, err)
	c.refusing.Store(0, "ERR gone")
	w := NewWatcher(t.Context(), &topology.Node{Line: peers[0], Addr: c.addrs[0], Peers: peers}, client.Credentials{})
	poll.Until(t, func() bool {
		members, err := w.Poll()
		return err == nil && len(members) == 4 && members[polledID(0)].Info == "" && members[polledID(3)].Info != ""
	})
}

// Only its replica has noticed that the last primary is frozen.
func TestFrozenPrimaryBeforeTheElection(t *testing.T) {
	const nodes = `a a:1@2 master - 0 9000 1 connected 0-99
b b:1@2 master - 0 9000 2 connected 100-199
c c:1@2 master - 0 6000 3 connected 200-16383
r r:1@2 slave c 0 9000 3 connected`
	m := newDashboard(t.Context(), overview.Source{Entry: func() (string, *tls.Config) { return "a:1", nil }}, &lastState{})
	seenBy := func(id string) string {
		return strings.Replace(nodes, id+":1@2 ", id+":1@2 myself,", 1)
	}
	now := time.Now()
	answer := func(p *polled, text string) {
		s, err := skimNodes(text)
		require.NoError(t, err)
		p.last = &reading{at: now, skimmed: s}
	}
	var err error
	m.topology, err = topology.ParseNodes(seenBy("a"))
	require.NoError(t, err)
	answer(m.entry, seenBy("a"))
	m.adopt()
	answer(m.members["b"], seenBy("b"))
	answer(m.members["r"], seenBy("r"))
	m.members["c"].err = context.DeadlineExceeded
	st := m.state(m.view(now), now)
	require.Contains(t, st.Health.Text, "appear to be served")
	require.False(t, st.Nodes[2].Unserved)

	answer(m.members["r"], strings.Replace(seenBy("r"), "0 6000", "7000 6000", 1))
	st = m.state(m.view(now), now)
	require.Equal(t, "16,184 of 16,384 slots cannot be served. A failover is expected.", st.Health.Text)
	for _, n := range st.Nodes {
		require.Equal(t, n.ID == "c", n.Unserved, n.ID)
	}
	require.Empty(t, st.Problems[0].Commands)
}

package gossip

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// circle is a membersOwner that knows everybody it was told of.
type circle struct {
	mu     sync.Mutex
	known  map[string]bool
	deltas map[string]bool
	gone   map[peerName]bool
	again  func(string) // passes on what is new
}

func (c *circle) knows(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[id]
}

func (c *circle) gossiped(_ peerName, b []byte) {
	c.mu.Lock()
	fresh := !c.deltas[string(b)]
	c.deltas[string(b)] = true
	c.mu.Unlock()
	if fresh && c.again != nil {
		c.again(string(b))
	}
}

func (c *circle) lost(n peerName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone[n] = true
}

func (c *circle) heard() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.deltas))
}

func startMembers(t testing.TB, n *testMesh, known ...*testMesh) (*members, *circle) {
	t.Helper()
	c := &circle{known: make(map[string]bool), deltas: make(map[string]bool), gone: make(map[peerName]bool)}
	for _, k := range known {
		c.known[k.name.id] = true
	}
	s, err := newMembers(n.mesh, n.name, c)
	require.NoError(t, err)
	c.again = func(b string) { s.broadcast(b, []byte(b)) }
	n.carry = s.carry
	n.recorder.mu.Lock()
	n.joiner = s.joiner
	n.recorder.mu.Unlock()
	s.joiner.kick() // for links that were there before
	t.Cleanup(s.close)
	return s, c
}

func TestMemberlistOverLinks(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const n = 5
	var nodes []*testMesh
	for i := range n {
		nodes = append(nodes, startMesh(t, testName(i+1), "k"))
	}
	lists := make([]*members, n)
	circles := make([]*circle, n)
	for i := range n {
		lists[i], circles[i] = startMembers(t, nodes[i], nodes...)
	}
	lists[0].setState([]byte("state of 0"))
	introduce(nodes...)
	for i := range n {
		poll.Until(t, func() bool { return lists[i].list.NumMembers() == n }, "all members")
	}
	// Broadcasts reach everybody; so does what push/pull carries, at least one of them.
	for i := range n {
		if i != 2 {
			poll.Until(t, func() bool {
				lists[2].broadcast("x", []byte("news")) // each goes to a few, by chance
				return slices.Contains(circles[i].heard(), "news")
			}, "the news")
		}
	}
	poll.Until(t, func() bool {
		for i := 1; i < n; i++ {
			if slices.Contains(circles[i].heard(), "state of 0") {
				return true
			}
		}
		return false
	}, "the state")
	// A process that dies without a word is noticed.
	nodes[4].close()
	for i := range n - 1 {
		poll.Until(t, func() bool {
			circles[i].mu.Lock()
			defer circles[i].mu.Unlock()
			return circles[i].gone[nodes[4].name]
		}, "the loss")
	}
	// Its next life joins without help.
	again := nodes[4].name
	again.boot.counter++
	b := startMesh(t, again, "k")
	list, _ := startMembers(t, b, nodes...)
	introduce(nodes[0], nodes[1], nodes[2], nodes[3], b)
	for i := range n - 1 {
		poll.Until(t, func() bool { return lists[i].has(again.String()) }, "the next life")
	}
	poll.Until(t, func() bool { return list.count.Load() == n-1 }, "all members")
	require.Zero(t, nodes[0].stats.droppedHostile.Load(), "the guards let everything of memberlist through")
}

func TestMemberlistKeepsNobodyUnknown(t *testing.T) {
	a, b := startMesh(t, testName(1), ""), startMesh(t, testName(2), "")
	la, ca := startMembers(t, a) // a links to b, but its machine does not know it
	lb, _ := startMembers(t, b, a)
	introduce(a, b)
	poll.Until(t, func() bool { return lb.has(a.name.String()) }, "one direction")
	require.False(t, la.has(b.name.String()))
	ca.mu.Lock()
	ca.known[b.name.id] = true
	ca.mu.Unlock()
	la.joiner.kick()
	poll.Until(t, func() bool { return la.has(b.name.String()) }, "the other one")
}

func TestBroadcastsAreBounded(t *testing.T) {
	a := startMesh(t, testName(1), "")
	la, _ := startMembers(t, a)
	la.broadcast("x", make([]byte, broadcastRoom+1))
	require.Zero(t, la.queue.NumQueued())
	for i := range 2 * maxBroadcasts {
		la.broadcast(fmt.Sprint(i), []byte("x"))
	}
	require.LessOrEqual(t, la.queue.NumQueued(), maxBroadcasts)
	before := la.queue.NumQueued()
	la.broadcast(fmt.Sprint(2*maxBroadcasts-1), []byte("newer"))
	require.Equal(t, before, la.queue.NumQueued())
	la.setState(make([]byte, maxPushState+1))
	require.Empty(t, la.LocalState(false))
}

func TestTransportNeedsNames(t *testing.T) {
	a := startMesh(t, testName(1), "")
	tr := newTransport(a.mesh)
	_, err := tr.WriteTo(nil, "127.0.0.1:1")
	require.Error(t, err)
	_, err = tr.DialTimeout("127.0.0.1:1", 0)
	require.Error(t, err)
	tr.deliverPacket([]byte{mlPing}, nil)
	tr.deliverPacket([]byte{9}, nil)
	require.EqualValues(t, 1, a.stats.droppedHostile.Load())
	require.Len(t, tr.packets, 1)
	for range 2 * packetQueue {
		tr.deliverPacket([]byte{mlPing}, nil)
	}
	require.Len(t, tr.packets, packetQueue)
}

func TestClosedMemberlistLogsNothing(t *testing.T) {
	t.Parallel()
	name, kept := testName(1), new(keptLog)
	s := prepareMembers(&mesh{id: identity{self: name}, log: logger{kept}}, name, &circle{})
	c := s.config()
	require.NoError(t, s.create(c))
	c.Logger.Print("early")
	s.close()
	c.Logger.Print("late")
	require.Len(t, kept.lines, 1)
	require.Contains(t, kept.lines[0], "early")
}

func TestTicksFollowMemberlistAndAreNeverPostponed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		for _, c := range []struct{ period, elapsed, want time.Duration }{
			{100 * ms, 0, 100 * ms},
			{100 * ms, 103 * ms, 97 * ms},
			{100 * ms, time.Hour + 80*ms, 20 * ms},
			{50 * ms, 160 * ms, 40 * ms},
		} {
			s := members{started: time.Now().Add(-c.elapsed)}
			require.Equal(t, c.want, s.untilTick(c.period), "%+v", c)
		}
	})
}

func TestProbesFollowTheNodeTimeout(t *testing.T) {
	t.Parallel()
	for timeout, want := range map[time.Duration]time.Duration{
		200 * time.Millisecond: time.Second, 5 * time.Second: 2 * time.Second, 15 * time.Second: 5 * time.Second, time.Hour: 5 * time.Second,
	} {
		m := &mesh{id: identity{self: testName(1)}, log: logger{discard{}}}
		m.setDeadAfter(timeout)
		c := prepareMembers(m, testName(1), &circle{}).config()
		require.Equal(t, want, c.ProbeInterval, timeout)
		require.Equal(t, want/2, c.ProbeTimeout, timeout)
	}
}

package gossip

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// air carries the packets and streams of many memberlists in one process, and counts them.
type air struct {
	mu    sync.RWMutex
	nodes map[string]*airNode
	bytes atomic.Int64
	thin  atomic.Bool // only probes get through, without what they carry along
}

// airNode is the transport of one memberlist.
type airNode struct {
	air     *air
	packets chan *memberlist.Packet
	streams chan net.Conn
}

var _ memberlist.NodeAwareTransport = (*airNode)(nil)

func (a *air) join(name string) *airNode {
	n := &airNode{air: a, packets: make(chan *memberlist.Packet, packetQueue), streams: make(chan net.Conn, streamQueue)}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.nodes[name] = n
	return n
}

func (a *air) find(name string) *airNode {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.nodes[name]
}

func (n *airNode) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	now := time.Now()
	n.air.bytes.Add(int64(len(b) + frameHeader))
	if n.air.thin.Load() {
		if b = probeOf(b); b == nil {
			return now, nil
		}
	}
	select {
	case n.air.find(to.Name).packets <- &memberlist.Packet{Buf: append([]byte(nil), b...), From: &net.TCPAddr{}, Timestamp: now}:
	default:
	}
	return now, nil
}

func (n *airNode) DialAddressTimeout(to memberlist.Address, _ time.Duration) (net.Conn, error) {
	near, far := net.Pipe()
	n.air.find(to.Name).streams <- countedConn{far, &n.air.bytes}
	return countedConn{near, &n.air.bytes}, nil
}

func (*airNode) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return net.IPv4(127, 0, 0, 1), advertisePort, nil
}
func (*airNode) WriteTo([]byte, string) (time.Time, error)           { return time.Time{}, errNameless }
func (*airNode) DialTimeout(string, time.Duration) (net.Conn, error) { return nil, errNameless }
func (n *airNode) PacketCh() <-chan *memberlist.Packet               { return n.packets }
func (n *airNode) StreamCh() <-chan net.Conn                         { return n.streams }
func (*airNode) Shutdown() error                                     { return nil }

type countedConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	c.bytes.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// crowdNode is a membersOwner that passes news on once, as the machine does.
type crowdNode struct {
	*members
	name  string
	crowd *crowd
	heard atomic.Bool
}

func (*crowdNode) knows(string) bool { return true }
func (n *crowdNode) lost(peerName)   { n.crowd.losses.Add(1) }

func (n *crowdNode) gossiped(_ peerName, delta []byte) {
	if len(delta) == n.crowd.news && !n.heard.Swap(true) {
		n.broadcast("news", delta)
	}
}

func (n *crowdNode) awaitAll() {
	for int(n.count.Load()) < len(n.crowd.nodes)-1 {
		time.Sleep(time.Millisecond)
	}
}

// crowd is many nodes whose memberlists are those of the bus.
type crowd struct {
	air    air
	nodes  []*crowdNode
	news   int          // length of the news: a record
	state  []byte       // the records of all
	losses atomic.Int64 // nodes that somebody believed to be dead
}

func startCrowd(t *testing.T, n int) *crowd {
	c := &crowd{air: air{nodes: make(map[string]*airNode)}}
	record := (&cluster.Record{
		ID: testName(1).id, Host: "10.0.0.1", Port: 7000, BusPort: 17000, Shard: testName(2).id, Cluster: testName(3).id, ConfigEpoch: 1,
	}).Append(nil)
	c.news, c.state = len(record), bytes.Repeat(record, n)
	for range n {
		c.add(t)
	}
	return c
}

func (c *crowd) add(t *testing.T) *crowdNode {
	name := peerName{id: fmt.Sprintf("%040x", len(c.nodes)+1), boot: bootID{counter: 1, nonce: rand.Uint64()}}
	n := &crowdNode{name: name.String(), crowd: c}
	n.members = prepareMembers(&mesh{id: identity{self: name}, log: logger{discard{}}}, name, n)
	cfg := n.config()
	cfg.Transport = c.air.join(name.String())
	require.NoError(t, n.create(cfg))
	t.Cleanup(func() { _ = n.list.Shutdown() })
	c.nodes = append(c.nodes, n)
	return n
}

// introduce makes all nodes know each other by exchanging states: the first one hears of all, and
// what it knows goes from node to node. What they would gossip about that is dropped, as one
// machine plays all of them and each would tell everybody of everybody.
func (c *crowd) introduce() {
	c.air.thin.Store(true)
	defer c.air.thin.Store(false)
	for _, n := range c.nodes[1:] {
		c.join(n, c.nodes[0])
		n.hush()
		c.nodes[0].hush()
	}
	for i, n := range c.nodes {
		if i > 0 {
			c.join(n, c.nodes[i/2])
			n.hush()
			c.nodes[i/2].hush()
		}
		n.awaitAll()
		n.setState(c.state)
	}
	for _, n := range c.nodes {
		n.hush()
	}
}

// join lets one node exchange states with another, again if a busy machine was too slow for it.
func (c *crowd) join(n, at *crowdNode) {
	for joined := 0; joined == 0; {
		joined, _ = n.list.Join([]string{at.name + "/" + advertiseAddr})
	}
}

// hush empties memberlist's own queue of broadcasts, for which it has no method.
func (n *crowdNode) hush() {
	queue := reflect.ValueOf(n.list).Elem().FieldByName("broadcasts").UnsafePointer()
	(*memberlist.TransmitLimitedQueue)(queue).Reset()
}

// probeOf is the probe or its answer in a packet, without broadcasts; nil if there is none.
func probeOf(b []byte) []byte {
	if b[0] == mlCRC {
		b = b[crcHeader:]
	}
	if b[0] == mlCompound {
		first := 2 + 2*int(b[1])
		b = b[first : first+int(binary.BigEndian.Uint16(b[2:]))]
	}
	if b[0] == mlPing || b[0] == mlIndirectPing || b[0] == mlAck || b[0] == mlNack {
		return b
	}
	return nil
}

// rate is how many bytes a node sends per second.
func (c *crowd) rate(during time.Duration) float64 {
	start, before := time.Now(), c.air.bytes.Load()
	time.Sleep(during)
	return float64(c.air.bytes.Load()-before) / time.Since(start).Seconds() / float64(len(c.nodes))
}

// gossipTime is when gossip is over. Now and then it misses a node.
const gossipTime = 5 * time.Second

// reach waits until all nodes know something, and returns how long that took. Those whom gossip has missed get it as they would
// from their machine, or from their joiner.
func (c *crowd) reach(knows func(*crowdNode) bool, otherwise func(*crowdNode)) (took time.Duration, missed int) {
	start := time.Now()
	for _, n := range c.nodes {
		for range poll.Every(time.Millisecond, gossipTime-time.Since(start)) {
			if knows(n) {
				break
			}
		}
		if !knows(n) {
			missed++
			otherwise(n)
		} else if missed == 0 {
			took = time.Since(start)
		}
	}
	return took, missed
}

// spread is how long news of one node take to reach all.
func (c *crowd) spread() (time.Duration, int) {
	news := make([]byte, c.news)
	c.nodes[0].gossiped(peerName{}, news)
	return c.reach(func(n *crowdNode) bool { return n.heard.Load() }, func(n *crowdNode) { n.gossiped(peerName{}, news) })
}

// grow is how long it takes until all know of a new node, and how many bytes that node exchanges
// to know all.
func (c *crowd) grow(t *testing.T) (took time.Duration, missed int, exchanged int64) {
	before := c.air.bytes.Load()
	newcomer := c.add(t)
	c.join(newcomer, c.nodes[0])
	exchanged = c.air.bytes.Load() - before
	took, missed = c.reach(func(n *crowdNode) bool { return n == newcomer || n.has(newcomer.name) }, func(n *crowdNode) { c.join(n, newcomer) })
	return took, missed, exchanged
}

// TestCrowd measures memberlist as the bus uses it: CROWD="100 500 1000 2000" go test -v -run Crowd ./gossip
// prints the gossip table of bench/measurements.md. CROWD_SECONDS is how long the nodes are listened to when nothing happens.
func TestCrowd(t *testing.T) {
	testrun.Tier2(t)
	seconds, _ := strconv.Atoi(cmp.Or(os.Getenv("CROWD_SECONDS"), "1"))
	for word := range strings.FieldsSeq(cmp.Or(os.Getenv("CROWD"), "20")) {
		n, err := strconv.Atoi(word)
		require.NoError(t, err)
		t.Run(word, func(t *testing.T) {
			c := startCrowd(t, n)
			c.introduce()
			quiet := c.rate(time.Duration(seconds) * time.Second)
			news, missed := c.spread()
			known, missed2, exchanged := c.grow(t)
			t.Logf("| %d | %.0f | %d ms | %d ms | %d | %d KiB |", n, quiet, news.Milliseconds(), known.Milliseconds(), missed+missed2, exchanged>>10)
			require.Zero(t, c.losses.Load(), "a machine that is too slow for so many nodes")
			require.Positive(t, quiet)
		})
	}
}

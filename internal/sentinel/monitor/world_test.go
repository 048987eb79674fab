package monitor

import (
	"bufio"
	"bytes"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

// world is a seeded simulation of sentinels, Redis nodes and the network between their hosts.
// Host n has the address 10.0.0.n, and the alias 10.0.0.(100+n).
type world struct {
	t         *testing.T
	rand      *rand.Rand
	now       Millis
	queue     eventQueue
	serial    int
	latency   Millis
	cut       map[[2]int]bool
	dns       map[string]int // a missing name is never answered
	nodes     []*node
	sentinels []*process
	wires     []*wire
	log       []logLine

	// What the safety checks have seen.
	votes   map[voteKey]string
	leaders map[epochKey]string
	configs map[epochKey]string
	manual  bool // a forced failover was requested, so epochs may have a leader without votes
	// acceptsLoss is set if the operator forces the promotion of a node without data.
	acceptsLoss bool
}

type epochKey struct {
	group string
	epoch uint64
}

type voteKey struct {
	epochKey
	voter string
}

type logLine struct {
	at   Millis
	host int
	Event
}

type scheduled struct {
	at     Millis
	serial int
	run    func()
}

type eventQueue []scheduled

func (q eventQueue) Len() int { return len(q) }
func (q eventQueue) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].serial < q[j].serial
}
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)   { *q = append(*q, x.(scheduled)) }
func (q *eventQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

const (
	firstNodePort = 6379
	sentinelPort  = 26379
	aliasHosts    = 100
)

func hostIP(host int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(host)}) }

func withoutAlias(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(hostIP(int(a.Addr().As4()[3])%aliasHosts), a.Port())
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		t: t, rand: rand.New(rand.NewPCG(seed, 25)), latency: 2, cut: map[[2]int]bool{}, dns: map[string]int{},
		votes: map[voteKey]string{}, leaders: map[epochKey]string{}, configs: map[epochKey]string{},
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, l := range w.log[max(len(w.log)-300, 0):] {
				t.Logf("%7d host %d: %s %s", l.at, l.host, l.Channel, l.Text)
			}
		}
	})
	return w
}

// deployment describes hosts that each run a sentinel, and on the first of them a node for each group.
type deployment struct {
	groups, nodes, sentinels, quorum int
	extra                            []string // directives; NAME stands for each group's name
}

var threeHosts = deployment{groups: 1, nodes: 3, sentinels: 3, quorum: 2}

const (
	downAfter       Millis = 1000
	failoverTimeout Millis = 10_000
)

func groupName(i int) string { return fmt.Sprint("g", i) }

// deploy starts a deployment and waits for discovery. The primaries are on host 1.
func deploy(t *testing.T, seed uint64, d deployment) *world {
	w := newWorld(t, seed)
	var lines []string
	for g := range d.groups {
		primary := w.addNode(1, firstNodePort+g)
		for host := 2; host <= d.nodes; host++ {
			w.addNode(host, firstNodePort+g).follow(primary.addr())
		}
		for _, line := range append([]string{
			fmt.Sprintf("monitor NAME 10.0.0.1 %d %d", primary.port, d.quorum),
			fmt.Sprint("down-after-milliseconds NAME ", downAfter), fmt.Sprint("failover-timeout NAME ", failoverTimeout),
		}, d.extra...) {
			lines = append(lines, strings.ReplaceAll(line, "NAME", groupName(g)))
		}
	}
	for host := 1; host <= d.sentinels; host++ {
		w.addSentinel(host, lines...)
	}
	w.run(6000)
	for _, p := range w.sentinels {
		for _, s := range p.m.Status().Primaries {
			require.Equal(t, [2]int{d.nodes - 1, d.sentinels}, [2]int{s.Replicas, s.UsableSentinels})
		}
	}
	return w
}

func (w *world) after(delay Millis, run func()) {
	w.serial++
	heap.Push(&w.queue, scheduled{w.now + delay, w.serial, run})
}

func (w *world) between(low, high Millis) Millis {
	return low + Millis(w.rand.Int64N(int64(high-low)+1))
}

// runUntil reports whether done became true within the limit.
func (w *world) runUntil(limit Millis, done func() bool) bool {
	end := w.now + limit
	for len(w.queue) > 0 && w.queue[0].at <= end {
		e := heap.Pop(&w.queue).(scheduled)
		advanced := e.at > w.now
		w.now = e.at
		e.run()
		if advanced && done() {
			return true
		}
	}
	w.now = end
	return done()
}

func (w *world) run(d Millis) { w.runUntil(d, func() bool { return false }) }

func (w *world) reachable(a, b int) bool { return !w.cut[[2]int{min(a, b), max(a, b)}] }

// isolate cuts the given hosts off from all others.
func (w *world) isolate(hosts ...int) {
	for _, a := range hosts {
		for b := 1; b < 10; b++ {
			if !slices.Contains(hosts, b) {
				w.cut[[2]int{min(a, b), max(a, b)}] = true
			}
		}
	}
}

func (w *world) heal() { clear(w.cut) }

// events returns the texts of the events on a channel; the channel "" has the plain log lines.
func (w *world) events(channel string) []string {
	var texts []string
	for _, l := range w.log {
		if l.Channel == channel {
			texts = append(texts, l.Text)
		}
	}
	return texts
}

// wire is a TCP connection from a sentinel. Each direction keeps its order, and waits while the network is cut.
type wire struct {
	w          *world
	from       *process
	machine    *Machine // the incarnation that dialed
	id         ConnID
	to         server
	closed     bool
	directions [2]direction

	// The state of the connection in a node.
	subscribed, inMulti, rejected bool
	queued                        [][]string
}

type direction struct {
	waiting []func()
	busy    bool
}

const (
	toServer = iota
	toClient
)

type server interface {
	hostNumber() int
	// accepts reports whether the server can execute the command now.
	accepts(args []string) bool
	execute(c *wire, args []string)
}

func (c *wire) transmit(dir int, ready func() bool, deliver func()) {
	d := &c.directions[dir]
	var attempt func()
	attempt = func() {
		if !c.w.reachable(c.from.host, c.to.hostNumber()) || !ready() {
			if !c.closed {
				c.w.after(c.w.between(20, 200), attempt)
			}
			return
		}
		deliver()
		d.waiting = d.waiting[1:]
		if d.busy = len(d.waiting) > 0; d.busy {
			c.w.after(0, d.waiting[0])
		}
	}
	d.waiting = append(d.waiting, attempt)
	if !d.busy {
		d.busy = true
		c.w.after(c.w.between(0, c.w.latency), attempt)
	}
}

func (c *wire) toMachine(input func(m *Machine)) {
	c.transmit(toClient, func() bool { return !c.from.paused() }, func() {
		if c.from.m == c.machine {
			c.from.input(input)
		}
	})
}

func (c *wire) reply(v resp.Value) { c.toMachine(func(m *Machine) { m.Received(c.id, v) }) }

// reset closes the connection from the server's side.
func (c *wire) reset() {
	if !c.rejected {
		c.rejected = true
		c.toMachine(func(m *Machine) { m.Disconnected(c.id, "connection reset") })
	}
}

// wiresTo lists the open connections to a server.
func (w *world) wiresTo(s server) []*wire {
	var list []*wire
	w.wires = slices.DeleteFunc(w.wires, func(c *wire) bool { return c.closed })
	for _, c := range w.wires {
		if c.to == s && !c.rejected {
			list = append(list, c)
		}
	}
	return list
}

// process is a sentinel with its configuration file.
type process struct {
	w           *world
	host        int
	file        [][]string
	m           *Machine // nil while it is not running
	startedAt   Millis
	pausedUntil Millis
	timer       Millis // when the machine is woken next
	diskFull    bool
	wires       map[ConnID]*wire
	scripts     []ScriptRun
	killed      []ScriptID
}

func (w *world) addSentinel(host int, lines ...string) *process {
	p := &process{w: w, host: host}
	for _, line := range lines {
		p.file = append(p.file, strings.Fields(line))
	}
	w.sentinels = append(w.sentinels, p)
	p.start()
	return p
}

func testEnv(id string) Env {
	level := "notice"
	return Env{
		ID: id, Port: func() int { return sentinelPort }, Password: func() string { return "" },
		Executable: func(path string) bool { return path != "/missing" },
		LogLevel:   func() string { return level }, SetLogLevel: func(l string) error { level = l; return nil },
	}
}

func (p *process) start() {
	m, err := New(testEnv(fmt.Sprintf("%016x%024x", p.w.rand.Uint64(), p.host)), p.file)
	require.NoError(p.w.t, err)
	p.m, p.file, p.startedAt, p.wires, p.pausedUntil, p.timer = m, m.Directives(), p.w.now, map[ConnID]*wire{}, 0, 0
	p.input(func(m *Machine) { m.Start(1) })
}

func (p *process) kill() {
	for _, c := range p.wires {
		c.closed = true
	}
	for _, c := range p.w.wiresTo(p) {
		c.reset()
	}
	p.m = nil
}

func (p *process) paused() bool          { return p.w.now < p.pausedUntil }
func (p *process) hostNumber() int       { return p.host }
func (p *process) accepts([]string) bool { return !p.paused() }

// input is one round of a driver. It reports whether the state is saved.
func (p *process) input(f func(m *Machine)) bool {
	m, w := p.m, p.w
	m.Advance(w.now - p.startedAt + 1)
	f(m)
	for r := m.Ready(); !r.Empty(); r = m.Ready() {
		if r.Save {
			if !p.diskFull {
				p.file = m.Directives()
			}
			m.Saved(!p.diskFull)
		}
		for _, e := range r.Events {
			w.log = append(w.log, logLine{w.now, p.host, e})
			w.checkEvent(p, e)
		}
		if r.Crash {
			p.kill()
			return false
		}
		for _, op := range r.Ops {
			p.perform(op)
		}
		for _, name := range r.Resolve {
			p.resolve(m, name)
		}
		p.scripts, p.killed = append(p.scripts, r.Run...), append(p.killed, r.Kill...)
	}
	w.checkConnected(p)
	if at := m.Wake() + p.startedAt - 1; p.timer <= w.now || at < p.timer {
		p.setTimer(m, at)
	}
	return !m.unsaved
}

func (p *process) setTimer(m *Machine, at Millis) {
	p.timer = at
	p.w.after(at-p.w.now, func() {
		switch {
		case p.m != m || p.timer != at:
		case p.paused():
			p.setTimer(m, p.pausedUntil)
		default:
			p.input(func(*Machine) {})
		}
	})
}

func (p *process) resolve(m *Machine, name string) {
	p.w.after(20, func() {
		switch host, ok := p.w.dns[name]; {
		case p.m != m:
		case !ok || p.paused():
			p.resolve(m, name)
		case host == 0:
			p.input(func(m *Machine) { m.Resolved(name, nil, "no such host") })
		default:
			p.input(func(m *Machine) { m.Resolved(name, []netip.Addr{hostIP(host)}, "") })
		}
	})
}

func (p *process) perform(op Op) {
	w := p.w
	switch c := p.wires[op.Conn]; op.Kind {
	case Dial:
		c = &wire{w: w, from: p, machine: p.m, id: op.Conn, to: w.serverAt(op.Addr)}
		p.wires[op.Conn] = c
		c.transmit(toServer, func() bool { return true }, func() {
			if n, isNode := c.to.(*node); isNode && !n.running || !isNode && c.to.(*process).m == nil {
				c.reset()
				return
			}
			w.wires = append(w.wires, c)
			c.toMachine(func(m *Machine) { m.Connected(c.id, hostIP(p.host).String()) })
		})
	case Send:
		w.checkSent(p, op.Args)
		c.transmit(toServer, func() bool { return c.rejected || c.to.accepts(op.Args) }, func() {
			if !c.rejected {
				c.to.execute(c, op.Args)
			}
		})
	case Close:
		c.closed = true
		delete(p.wires, op.Conn)
	}
}

// serverAt returns the server at an address, or a stopped node.
func (w *world) serverAt(addr netip.AddrPort) server {
	host := int(addr.Addr().As4()[3]) % aliasHosts
	for _, p := range w.sentinels {
		if p.host == host && addr.Port() == sentinelPort {
			return p
		}
	}
	for _, n := range w.nodes {
		if n.host == host && n.port == int(addr.Port()) {
			return n
		}
	}
	return &node{host: host}
}

func (p *process) execute(c *wire, args []string) {
	if p.m == nil {
		return // The sender closed the connection before this process was killed.
	}
	switch args[0] {
	case "PING":
		c.reply(status("PONG"))
	case "PUBLISH":
		c.reply(resp.Value{Type: ':', Str: "1"})
		p.input(func(m *Machine) { m.Hello(args[2]) })
	case "SENTINEL":
		v := p.command(args[1:]...)
		if p.m != nil {
			p.w.checkAnswer(p, args, v)
			c.reply(v)
		}
	default:
		c.reply(status("OK"))
	}
}

// command runs a SENTINEL command.
func (p *process) command(args ...string) resp.Value {
	var answer Answer
	if saved := p.input(func(m *Machine) { answer = m.Command(Caller{}, 2, args) }); !saved && answer.IfUnsaved != nil {
		answer.Reply = answer.IfUnsaved
	}
	return decode(p.w.t, answer.Reply)
}

func decode(t *testing.T, reply []byte) resp.Value {
	r := bufio.NewReaderSize(bytes.NewReader(reply), 16)
	v, err := resp.ReadValue(r, resp.DefaultReplyLimits)
	if _, more := r.ReadByte(); err != nil || more == nil {
		t.Fatalf("%q is not exactly one reply: %v", reply, err)
	}
	return v
}

// primary is the node that the sentinel sends the clients of a group to.
func (p *process) primary(group int) *node {
	a := p.m.byName[groupName(group)].currentPrimary().addr
	return p.w.serverAt(netip.AddrPortFrom(p.m.ips(a)[0], uint16(a.port))).(*node)
}

func status(text string) resp.Value  { return resp.Value{Type: '+', Str: text} }
func failure(text string) resp.Value { return resp.Value{Type: '-', Str: text} }

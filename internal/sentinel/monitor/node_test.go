package monitor

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"clusternode/resp"
)

// node is a simulated Redis server. Its data is its replication offset, which survives a restart, as its role does.
type node struct {
	w                      *world
	host, port             int
	running, hung, loading bool
	restoring              bool // its search indexes
	runID                  string
	replID, previousReplID string
	offset                 int64
	priority               int
	disabled               string // a command that it does not know
	empty, aof             bool
	refuses                bool   // it wants a password that the sentinels lack
	announcesAlias         bool   // its primary lists it under its second address
	pausedUntil            Millis // CLIENT PAUSE WRITE
	lost                   *lostWrites

	source      netip.AddrPort // invalid on a primary
	sourceIP    netip.Addr     // as given to REPLICAOF, which may be an alias
	syncTime    Millis
	syncedAt    Millis // when the current attempt to replicate will succeed; 0 if there is none
	linkUp      bool
	linkLostAt  Millis
	neverLinked bool // since it restarted without its data
	lagging     bool
	handover    *node // the target of FAILOVER
	handoverEnd Millis
}

func (w *world) addNode(host, port int) *node {
	n := &node{w: w, host: host, port: port, priority: 100, syncTime: 50, replID: w.newID()}
	w.nodes = append(w.nodes, n)
	n.start()
	n.tick()
	return n
}

func (w *world) newID() string { return fmt.Sprintf("%040x", w.rand.Uint64()) }

func (n *node) addr() netip.AddrPort { return netip.AddrPortFrom(hostIP(n.host), uint16(n.port)) }
func (n *node) hostNumber() int      { return n.host }
func (n *node) isPrimary() bool      { return !n.source.IsValid() }
func (n *node) writable() bool {
	return n.running && !n.hung && n.isPrimary() && !n.paused() && n.lost == nil
}
func (n *node) paused() bool { return n.handover != nil || n.w.now < n.pausedUntil }

// announced is the address under which the node's primary lists it.
func (n *node) announced() netip.Addr {
	if n.announcesAlias {
		return hostIP(aliasHosts + n.host)
	}
	return hostIP(n.host)
}

// refuse begins or ends the refusal of the sentinels' commands.
func (n *node) refuse(on bool) {
	n.refuses = on
	for _, c := range n.w.wiresTo(n) {
		if on {
			c.reset()
		}
	}
}

func (n *node) start() { n.running, n.runID = true, n.w.newID() }

func (n *node) kill() {
	for _, c := range n.w.wiresTo(n) {
		c.reset()
	}
	n.running, n.hung, n.handover, n.pausedUntil = false, false, nil, 0
	n.loseLink()
}

func (n *node) follow(source netip.AddrPort) {
	n.sourceIP, n.lost = source.Addr(), nil
	if source = withoutAlias(source); source != n.source {
		n.source, n.linkLostAt = source, n.w.now
		n.loseLink()
	}
}

func (n *node) promote() {
	n.lost = nil
	if !n.isPrimary() {
		n.source, n.previousReplID, n.replID = netip.AddrPort{}, n.replID, n.w.newID()
		n.loseLink()
	}
}

func (n *node) loseLink() {
	if n.linkUp {
		n.linkLostAt = n.w.now
	}
	n.linkUp, n.syncedAt = false, 0
}

// tick accepts a write, replicates, and advances FAILOVER.
func (n *node) tick() {
	w := n.w
	w.after(50, n.tick)
	switch {
	case !n.running || n.hung:
	case n.writable():
		n.offset++
	case n.handover != nil:
		n.stepHandover()
	case n.isPrimary():
	default:
		source := w.serverAt(n.source).(*node)
		switch {
		case !source.running || !w.reachable(n.host, source.host) || !source.isPrimary() && !source.linkUp,
			source.lost != nil:
			n.loseLink()
		case n.syncedAt == 0:
			n.syncedAt = w.now + n.syncTime
		case w.now >= n.syncedAt && !n.lagging && !source.hung:
			n.linkUp, n.offset, n.replID = true, source.offset, source.replID
			n.empty, n.neverLinked = source.empty, false
		}
	}
}

func (n *node) stepHandover() {
	target := n.handover
	switch {
	case !n.isPrimary():
		if target.running && !target.hung && n.w.reachable(n.host, target.host) {
			target.promote()
			n.handover = nil
		}
	case n.w.now >= n.handoverEnd:
		n.handover = nil
	case target.offset == n.offset:
		n.follow(target.addr())
	}
}

func (n *node) accepts(args []string) bool {
	return !n.hung && (!n.paused() || args[0] != "PUBLISH")
}

func (n *node) execute(c *wire, args []string) {
	switch name := args[0]; {
	case n.refuses:
		c.reply(failure("NOAUTH Authentication required."))
	case name == n.disabled:
		c.queued = append(c.queued, nil)
		c.reply(failure("ERR unknown command"))
	case name == "MULTI":
		c.inMulti, c.queued = true, nil
		c.reply(status("OK"))
	case name == "EXEC":
		c.inMulti = false
		for _, queued := range c.queued {
			if queued == nil {
				c.reply(failure("EXECABORT Transaction discarded because of previous errors."))
				return
			}
		}
		results := resp.Value{Type: '*'}
		for _, queued := range c.queued {
			results.Elems = append(results.Elems, n.run(c, queued))
		}
		c.reply(results)
	case c.inMulti:
		c.queued = append(c.queued, args)
		c.reply(status("QUEUED"))
	default:
		c.reply(n.run(c, args))
	}
}

func (n *node) run(c *wire, args []string) resp.Value {
	switch name := args[0]; {
	case n.loading && (name == "PING" || name == "SLAVEOF"):
		return failure("LOADING Redis is loading the dataset in memory")
	case name == "PING" && n.yields():
		return failure("READONLY This master has lost writes in a crash")
	case name == "PING":
		return status("PONG")
	case name == "INFO":
		return resp.Value{Type: '$', Str: n.info()}
	case name == "SUBSCRIBE":
		c.subscribed = true
	case name == "PUBLISH":
		n.deliver(args[2])
	case name == "CLIENT" && args[1] == "KILL":
		for _, other := range n.w.wiresTo(n) {
			if other != c && other.subscribed == (args[3] == "pubsub") {
				other.reset()
			}
		}
	case name == "SLAVEOF" && n.handover != nil:
		return failure("ERR REPLICAOF not allowed while failing over.")
	case name == "SLAVEOF" && args[1] == "NO":
		n.w.checkPromotion(n)
		n.promote()
	case name == "SLAVEOF":
		n.follow(n.w.parseAddr(args[1], args[2]))
		n.w.checkSource(n)
	case name == "FAILOVER":
		return n.failover(args)
	}
	return status("OK")
}

func (w *world) parseAddr(host, port string) netip.AddrPort {
	if number, ok := w.dns[host]; ok {
		host = hostIP(number).String()
	}
	return netip.MustParseAddrPort(host + ":" + port)
}

func (n *node) failover(args []string) resp.Value {
	if args[1] == "ABORT" {
		if n.handover == nil {
			return failure("ERR No failover in progress.")
		}
		n.handover, n.source = nil, netip.AddrPort{}
		return status("OK")
	}
	target := n.w.serverAt(n.w.parseAddr(args[2], args[3])).(*node)
	if !n.isPrimary() || n.handover != nil || target.source != n.addr() || !target.linkUp {
		return failure("ERR FAILOVER target HOST and PORT is not a replica.")
	}
	timeout, _ := strconv.Atoi(args[5])
	n.handover, n.handoverEnd = target, n.w.now+Millis(timeout)
	return status("OK")
}

func (n *node) deliver(payload string) {
	for _, c := range n.w.wiresTo(n) {
		if c.subscribed {
			c.reply(resp.Value{Type: '*', Elems: []resp.Value{{Str: "message"}, {Str: HelloChannel}, {Str: payload}}})
		}
	}
}

func (n *node) info() string {
	var b strings.Builder
	state := "no-failover"
	if n.handover != nil {
		state = "failover-in-progress"
	}
	fmt.Fprintf(&b, "# Server\r\nrun_id:%s\r\nmaster_failover_state:%s\r\nmaster_replid:%s\r\nmaster_replid2:%s\r\nmaster_repl_offset:%d\r\n",
		n.runID, state, n.replID, n.previousReplID, n.offset)
	for i, r := range n.w.nodes {
		if r.source == n.addr() && r.linkUp {
			fmt.Fprintf(&b, "slave%d:ip=%s,port=%d,state=online,offset=%d,lag=0\r\n", i, r.announced(), r.port, r.offset)
		}
	}
	if !n.empty {
		b.WriteString("db0:keys=1,expires=0,avg_ttl=0\r\n")
	}
	if n.loading {
		b.WriteString("loading:1\r\n")
	}
	if n.restoring {
		b.WriteString("search_index_state:restoring\r\n")
	}
	if n.aof {
		b.WriteString("aof_enabled:1\r\n")
	}
	if n.lost != nil {
		b.WriteString(n.lostInfo())
	}
	if n.isPrimary() {
		return b.String() + "role:master\r\n"
	}
	fmt.Fprintf(&b, "role:slave\r\nmaster_host:%s\r\nmaster_port:%d\r\nslave_priority:%d\r\nslave_repl_offset:%d\r\n",
		n.sourceIP, n.source.Port(), n.priority, n.offset)
	if n.linkUp {
		return b.String() + "master_link_status:up\r\n"
	}
	if n.neverLinked {
		return b.String() + "master_link_status:down\r\nmaster_link_down_since_seconds:-1\r\n"
	}
	return b.String() + fmt.Sprintf("master_link_status:down\r\nmaster_link_down_since_seconds:%d\r\n", (n.w.now-n.linkLostAt)/1000)
}

package monitor

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"clusternode/resp"
)

// HelloChannel is the pub/sub channel on which sentinels announce themselves and their configuration.
const HelloChannel = "__sentinel__:hello"

// hello is "ip,port,id,current-epoch,name,primary-ip,primary-port,config-epoch".
type hello struct {
	sender      address
	id          string
	epoch       uint64
	name        string
	primary     address
	configEpoch uint64
}

func parseEpoch(text string) (uint64, bool) {
	epoch, err := strconv.ParseUint(text, 10, 64)
	return epoch, err == nil && epoch <= maxEpoch
}

func parseHello(payload string) (hello, error) {
	fields := strings.Split(payload, ",")
	if len(fields) < 8 {
		return hello{}, errors.New("it has fewer than 8 fields")
	}
	// The name may contain commas.
	tail := fields[len(fields)-3:]
	port, ok1 := parsePort(fields[1])
	primaryPort, ok2 := parsePort(tail[1])
	epoch, ok3 := parseEpoch(fields[3])
	configEpoch, ok4 := parseEpoch(tail[2])
	switch {
	case !ok1 || !ok2 || !isWord(fields[0]) || !isWord(tail[0]):
		return hello{}, errors.New("invalid address")
	case !ok3 || !ok4:
		return hello{}, errors.New("invalid epoch")
	case !isWord(fields[2]) || fields[2] == "*":
		return hello{}, errors.New("invalid sentinel ID")
	}
	return hello{
		sender: newAddress(fields[0], port), id: fields[2], epoch: epoch,
		name: strings.Join(fields[4:len(fields)-3], ","), primary: newAddress(tail[0], primaryPort), configEpoch: configEpoch,
	}, nil
}

func (m *Machine) sendHello(in *instance) {
	g := in.group
	e := &in.link.publisher
	if in.role == roleSentinel {
		e = &in.link.commands
	}
	if !m.begin(&in.hello, e, m.timers.publish) {
		return
	}
	primary := g.currentPrimary().addr
	payload := strings.Join([]string{
		cmp.Or(m.announceIP, e.conn.localIP), formatInt(cmp.Or(m.announcePort, m.env.Port())), m.id, formatUint(m.epoch),
		g.name, m.announced(primary), formatInt(primary.port), formatUint(g.configEpoch),
	}, ",")
	m.sendOn(e.conn, in, func(v resp.Value) {
		in.hello.done()
		g.touch()
		if !strings.HasPrefix(v.Str, "LOADING") {
			m.warnOnError(in, "PUBLISH")(v)
		}
	}, "PUBLISH", HelloChannel, payload)
}

// Hello processes a message of the hello channel.
func (m *Machine) Hello(payload string) {
	h, err := parseHello(payload)
	if err != nil {
		m.warnOnce("Ignoring a malformed hello message: %v", err)
		return
	}
	m.processHello(h)
}

func (m *Machine) processHello(h hello) {
	g := m.byName[h.name]
	if g == nil || h.id == m.id || !m.usable(h.sender) {
		return
	}
	s := m.discoverSentinel(g, h)
	if s == nil {
		return
	}
	s.helloAt, s.configEpoch = m.now, h.configEpoch
	m.raiseEpoch(max(h.epoch, h.configEpoch))
	if h.configEpoch <= g.configEpoch || !m.usable(h.primary) {
		return
	}
	previous := g.currentPrimary().addr
	g.configEpoch = h.configEpoch
	m.save()
	if m.same(h.primary, g.primary.addr) {
		if g.failover.state != noFailover && g.failover.epoch <= h.configEpoch {
			m.abandonFailover(g, previous)
		}
		return
	}
	m.event(Warning, "+config-update-from", s)
	m.switchPrimary(g, h.primary)
	if !m.same(previous, h.primary) {
		m.runReconfigScript(g, "observer", previous, h.primary)
	}
}

// abandonFailover ends a failover because a configuration of a later epoch keeps the old primary.
// announced is the address that clients were last given.
func (m *Machine) abandonFailover(g *group, announced address) {
	m.abort(g, "-failover-abort-not-elected")
	for _, r := range g.replicas {
		r.reconf = reconfNone
	}
	if !m.same(announced, g.primary.addr) {
		m.runReconfigScript(g, "observer", announced, g.primary.addr)
	}
}

// discoverSentinel returns the sender of a hello, which it adds if necessary. Each ID and each address counts once.
func (m *Machine) discoverSentinel(g *group, h hello) *instance {
	known := g.sentinelByID(h.id)
	if known != nil && m.same(known.addr, h.sender) {
		return known
	}
	if replaced := m.find(g.sentinels, h.sender); replaced != nil {
		// Only this group forgets it. Other groups keep their majority until they hear from its successor.
		m.event(Notice, "+sentinel-invalid-addr", replaced)
		m.removeSentinel(replaced)
	}
	if known == nil && len(g.sentinels) >= maxInstances {
		m.warnOnce("Ignoring further sentinels of %s: %d are known. Run SENTINEL RESET to forget old ones", g.name, maxInstances)
		return nil
	}
	s := m.addSentinel(g, h.sender, h.id)
	if known != nil {
		m.removeSentinel(known)
		m.eventf(Notice, "+sentinel-address-switch", g.primary, "ip %s port %d for %s", h.sender.host, h.sender.port, h.id)
	} else {
		m.event(Notice, "+sentinel", s)
	}
	m.save()
	return s
}

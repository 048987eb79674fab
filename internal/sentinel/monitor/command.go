package monitor

import (
	"strings"

	"clusternode/internal/encoding/glob"
	"clusternode/resp"
)

// Answer is the reply to a SENTINEL command. The driver sends it after it has executed Ready.
type Answer struct {
	Reply []byte
	// IfUnsaved, if set, replaces Reply when the configuration file could not be written.
	IfUnsaved []byte
}

// call is a SENTINEL command in progress.
type call struct {
	resp.Writer
	from      Caller
	args      []string // after the subcommand
	group     *group   // named by the first argument, for subcommands that take a name
	ifUnsaved resp.Writer
}

type subcommand struct {
	arity int // as in COMMAND: it counts SENTINEL and the subcommand, and is a minimum if negative
	named bool
	run   func(*Machine, *call)
}

var subcommands = map[string]subcommand{
	"ckquorum":                {3, true, (*Machine).checkQuorum},
	"config":                  {-4, false, (*Machine).config},
	"debug":                   {-2, false, (*Machine).debug},
	"failover":                {-3, true, (*Machine).manualFailover},
	"flushconfig":             {2, false, (*Machine).saveAndReply},
	"get-master-addr-by-name": {3, false, (*Machine).primaryAddress},
	"help":                    {2, false, func(_ *Machine, c *call) { c.Help("SENTINEL", help) }},
	"info-cache":              {-3, false, (*Machine).infoCache},
	"is-master-down-by-addr":  {6, false, (*Machine).isPrimaryDown},
	"master":                  {3, true, func(m *Machine, c *call) { m.writeInstance(c, c.group.primary) }},
	"masters":                 {2, false, (*Machine).listPrimaries},
	"monitor":                 {6, false, (*Machine).monitor},
	"myid":                    {2, false, func(m *Machine, c *call) { c.BulkString(m.id) }},
	"pending-scripts":         {2, false, (*Machine).pendingScripts},
	"remove":                  {3, true, (*Machine).remove},
	"replicas":                {3, true, (*Machine).listReplicas},
	"reset":                   {3, false, (*Machine).resetMatching},
	"sentinels":               {3, true, func(m *Machine, c *call) { m.writeInstances(c, c.group.sentinels) }},
	"set":                     {-5, true, (*Machine).set},
	"simulate-failure":        {-3, false, (*Machine).simulateFailure},
	"slaves":                  {3, true, (*Machine).listReplicas},
}

// aliases are Valkey's spellings.
var aliases = map[string]string{
	"primary": "master", "primaries": "masters",
	"get-primary-addr-by-name": "get-master-addr-by-name", "is-primary-down-by-addr": "is-master-down-by-addr",
}

// Command executes the words after SENTINEL, of which there is at least one, for a client with the given RESP version.
// For SENTINEL MONITOR with a host name, the driver first calls Resolved if ResolvesHostnames.
func (m *Machine) Command(from Caller, proto int, args []string) Answer {
	c := &call{Writer: resp.Writer{Proto: proto}, from: from, args: args[1:], ifUnsaved: resp.Writer{Proto: proto}}
	name := strings.ToLower(args[0])
	sub, ok := subcommands[name]
	if !ok {
		sub, ok = subcommands[aliases[name]]
	}
	switch n := len(args) + 1; {
	case !ok:
		c.Error(resp.UnknownSubcommand([]byte(args[0]), "sentinel"))
	case n != sub.arity && (sub.arity > 0 || n < -sub.arity):
		c.Error(resp.WrongArity("sentinel|" + name))
	case sub.named && m.byName[c.args[0]] == nil:
		c.Error("ERR No such master with that name")
	case sub.named:
		c.group = m.byName[c.args[0]]
		fallthrough
	default:
		sub.run(m, c)
	}
	return Answer{c.Buf, c.ifUnsaved.Buf}
}

// ResolvesHostnames is the resolve-hostnames setting.
func (m *Machine) ResolvesHostnames() bool { return m.resolveHostnames }

const errNotSaved = "ERR Failed to save config file. Check server logs."

func (m *Machine) saveAndReply(c *call) {
	m.save()
	c.OK()
	c.ifUnsaved.Error(errNotSaved)
}

// isPrimaryDown is SENTINEL IS-MASTER-DOWN-BY-ADDR ip port epoch id. Unless id is "*", it also requests a vote.
func (m *Machine) isPrimaryDown(c *call) {
	port, ok1 := resp.ParseInt([]byte(c.args[1]))
	epoch, ok2 := resp.ParseInt([]byte(c.args[2]))
	candidate := c.args[3]
	if !ok1 || !ok2 || candidate != "*" && (epoch < 0 || epoch > maxEpoch) {
		c.Error(resp.ErrNotInteger)
		return
	}
	addr := newAddress(c.args[0], int(port))
	down, answer := int64(0), vote{"*", 0}
	for _, g := range m.groups {
		if !m.same(g.primary.addr, addr) {
			continue
		}
		if g.primary.sdown() && !m.inTilt() {
			down = 1
		}
		if candidate != "*" {
			m.requestVote(c.from, g, candidate, uint64(epoch))
			if answer.epoch = g.vote.epoch; g.vote.leader != "" {
				answer.leader = g.vote.leader
			}
		}
		break
	}
	write := func(w *resp.Writer, v vote) {
		w.Array(3)
		w.Int(down)
		w.BulkString(v.leader)
		w.Int(int64(v.epoch))
	}
	write(&c.Writer, answer)
	write(&c.ifUnsaved, vote{"*", 0})
}

// manualFailover is SENTINEL FAILOVER name [COORDINATED].
func (m *Machine) manualFailover(c *call) {
	g, kind := c.group, forced
	if len(c.args) == 2 && strings.EqualFold(c.args[1], "coordinated") {
		kind = coordinated
	}
	switch {
	case len(c.args) > 2:
		c.Error(resp.WrongArity("sentinel|failover"))
	case len(c.args) == 2 && kind != coordinated:
		c.Error("ERR Unknown failover option specified")
	case g.failover.state != noFailover:
		c.Error("INPROG Failover already in progress")
	case kind == coordinated && (g.primary.sdown() || !g.primary.link.commands.up() || g.primary.report.role != rolePrimary):
		c.Error("NOGOODPRIMARY A coordinated failover needs a reachable primary")
	case kind == coordinated && g.primary.report.failoverState == "":
		c.Error("NOGOODPRIMARY Primary does not support FAILOVER command")
	case kind == coordinated && g.usableSentinels() < g.votesNeeded():
		c.Error("NOQUORUM Too few Sentinels are reachable to authorize a coordinated failover")
	case kind == coordinated && m.saveAgain != 0:
		c.Error(errNotSaved)
	case m.bestReplica(g, kind) == nil:
		c.Error("NOGOODSLAVE No suitable replica to promote")
	default:
		m.log(Notice, "Executing user requested FAILOVER of '%s'", g.name)
		m.startFailover(g, kind)
		c.OK()
	}
}

// monitor is SENTINEL MONITOR name host port quorum.
func (m *Machine) monitor(c *call) {
	quorum, quorumOK := resp.ParseInt([]byte(c.args[3]))
	_, portOK := resp.ParseInt([]byte(c.args[2]))
	host := newAddress(c.args[1], 0)
	switch {
	case !quorumOK:
		c.Error("ERR Invalid quorum")
	case !portOK:
		c.Error("ERR Invalid port")
	case quorum < 1:
		c.Error("ERR " + string(errQuorum))
	case !host.ip.IsValid() && (!m.resolveHostnames || len(m.ips(host)) == 0):
		c.Error("ERR Invalid IP address or hostname specified")
	default:
		if err := m.loadMonitor("", c.args); err != nil {
			c.Error("ERR " + err.Error())
			return
		}
		m.eventf(Warning, "+monitor", m.byName[c.args[0]].primary, "quorum %d", quorum)
		m.saveAndReply(c)
	}
}

func (m *Machine) remove(c *call) {
	m.event(Warning, "-monitor", c.group.primary)
	m.removeGroup(c.group)
	m.saveAndReply(c)
}

func (m *Machine) resetMatching(c *call) {
	var n int64
	for _, g := range m.groups {
		if glob.Match([]byte(c.args[0]), []byte(g.name)) {
			m.reset(g)
			n++
		}
	}
	c.Int(n)
}

func (m *Machine) simulateFailure(c *call) {
	m.simulate = 0
	for _, arg := range c.args {
		switch strings.ToLower(arg) {
		case "crash-after-election":
			m.simulate |= crashAfterElection
			m.log(Warning, "Failure simulation: this Sentinel will crash after being successfully elected as failover leader")
		case "crash-after-promotion":
			m.simulate |= crashAfterPromotion
			m.log(Warning, "Failure simulation: this Sentinel will crash after promoting the selected replica to master")
		case "help":
			c.Strings([]string{"crash-after-election", "crash-after-promotion"})
			return
		default:
			c.Error("ERR Unknown failure simulation specified")
			return
		}
	}
	c.OK()
}

var help = []string{
	"CKQUORUM <master-name>",
	"    Check that enough Sentinels are reachable to authorize a failover.",
	"CONFIG SET param value [param value ...]",
	"    Change global Sentinel settings.",
	"CONFIG GET <param> [param param param ...]",
	"    Return the global Sentinel settings that match the patterns.",
	"DEBUG [<param> <value> ...]",
	"    Return or change the internal timers, in milliseconds.",
	"GET-MASTER-ADDR-BY-NAME <master-name>",
	"    Return the host and port of the current primary.",
	"FAILOVER <master-name> [COORDINATED]",
	"    Promote a replica now. With COORDINATED, the primary first pauses writes",
	"    until the replica has them all, so that none is lost.",
	"FLUSHCONFIG",
	"    Write the configuration file.",
	"INFO-CACHE <master-name>",
	"    Return the last INFO replies of primaries and their replicas.",
	"IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>",
	"    Return whether this Sentinel sees a primary as down, and its vote.",
	"MASTER <master-name>",
	"    Return the state of a primary.",
	"MASTERS",
	"    Return the state of all primaries.",
	"MONITOR <name> <ip> <port> <quorum>",
	"    Monitor another primary.",
	"MYID",
	"    Return this Sentinel's ID.",
	"PENDING-SCRIPTS",
	"    Return the scripts that are running or waiting to run.",
	"REMOVE <master-name>",
	"    Stop monitoring a primary.",
	"REPLICAS <master-name>",
	"    Return the state of a primary's replicas.",
	"RESET <pattern>",
	"    Forget the replicas, Sentinels and failover state of matching primaries.",
	"SENTINELS <master-name>",
	"    Return the state of the other Sentinels that monitor a primary.",
	"SET <master-name> <option> <value> [<option> <value> ...]",
	"    Change the settings of a primary.",
	"SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
	"    Exit at the given step of the next failover, for tests.",
}

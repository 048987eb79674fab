package audit

import (
	"bytes"
	"crypto/rand"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/access/acl"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/internal/redislog"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/internal/timeline"
	"clusternode/slots"
)

// Options are what a Recorder needs from its server.
type Options struct {
	Env    *core.Env
	Log    *redislog.Logger
	Routes sharing.Routes
	// Addresses returns the peer of a handler's connection. For a client of a proxy, it also returns the address that
	// the proxy has declared, which nothing verifies.
	Addresses func(x *core.Ctx) (peer, declared string)
	// Restricted returns the user of a handler's client, or nil if that may do everything.
	Restricted func(x *core.Ctx) *acl.User
}

// eventLog is the timeline of a cluster node.
type eventLog interface {
	clustercmd.EventSource
	Record(timeline.Entry)
}

// Recorder records the changes that the clients of a node make.
type Recorder struct {
	// Constant after Install.
	o      Options
	events eventLog    // nil on a standalone server
	lines  chan change // waiting for the log, because a handler may hold slot locks

	mu     sync.Mutex // precedes the lock of events
	window window
}

// change is one action of a client. Its strings are printable and bounded.
type change struct {
	overview.Change
	kind     overview.EventKind
	time     int64  // Unix milliseconds
	byTenant bool   // User is a tenant
	action   string // such as "ran FLUSHDB"; it has no user data
	details  string // follows action
	context  string // such as " in a script"
	note     string // a sentence, or ""
}

// Install wraps the handlers of the recorded commands. Call it after all other changes of Env.Table, and before the table
// is in use.
func (r *Recorder) Install(o Options) {
	r.o = o
	r.events, _ = o.Env.Cluster.(eventLog)
	r.lines = make(chan change, maxPendingLines)
	asTenant := &core.Client{Flags: core.ClientTenant}
	for _, spec := range o.Env.Table.Specs() {
		if spec.FullName() == "cluster|events" {
			spec.Handler = r.aroundEvents(spec.Handler)
		}
		if !hasRules(spec) {
			continue
		}
		spec.Handler = r.around(spec.Handler)
		for _, variant := range []*core.Spec{spec.For(asTenant), o.Routes.Variant(spec)} {
			if variant != nil && variant != spec {
				variant.Handler = r.around(variant.Handler)
			}
		}
	}
}

// around returns a handler that records the calls of next which have taken effect.
func (r *Recorder) around(next core.Handler) core.Handler {
	return func(x *core.Ctx) {
		rule, recorded := ruleFor(x.Spec, x.Args)
		if !recorded || isInternal(x.C) {
			next(x)
			return
		}
		began := time.Now()
		spec := x.Spec
		args := slices.Clone(x.Args) // a handler may replace arguments
		start := len(x.W.Buf)
		next(x)
		reply := x.W.Buf[min(start, len(x.W.Buf)):]
		failure := x.W.LastError
		if failure != "" && !errtext.MayHaveTakenEffect(failure) || string(reply) == ":0\r\n" {
			return
		}
		if rule.kind == overview.EventFlush && r.endsPartialFlush(partialFlush{x.C.ID, spec.FullName(), x.C.DB}) {
			return
		}
		c := r.describe(x, rule, spec, args, began)
		if failure != "" {
			c.note = "The command failed, but may have taken effect."
		} else if spec.FullName() == "function|load" {
			_, library, _ := bytes.Cut(bytes.TrimSuffix(reply, []byte("\r\n")), []byte("\r\n"))
			c.details = " for the library " + printable(library)
		}
		r.record(c)
	}
}

// isInternal reports whether a connection repeats what another node, or an earlier process, has accepted.
func isInternal(c *core.Client) bool {
	return c.Has(core.ClientPrimary | core.ClientImports)
}

// partialFlush identifies a flush that is recorded already.
type partialFlush struct {
	clientID int64
	command  string
	db       int
}

// PartialFlush records the bound flush, which has deleted keys since began although its handler has not run yet.
func (r *Recorder) PartialFlush(x *core.Ctx, began time.Time) {
	if isInternal(x.C) {
		return
	}
	flush := partialFlush{x.C.ID, x.Spec.FullName(), x.C.DB}
	r.endsPartialFlush(flush)
	r.record(r.describe(x, rules[x.Spec.FullName()], x.Spec, x.Args, began))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.window.partialFlushes = append(r.window.partialFlushes, flush)
}

// EndedScript records that the client's script was ended after it had written. reply is the server's own error.
func (r *Recorder) EndedScript(x *core.Ctx, name, reply string) {
	c := r.newChange(x, overview.EventTenant, time.Now())
	c.action = "left partial writes with the script"
	c.details = " " + printable([]byte(name))
	c.note = strings.TrimPrefix(reply, "ERR ")
	r.record(c)
}

// endsPartialFlush reports, once, whether PartialFlush has recorded a client's flush.
func (r *Recorder) endsPartialFlush(flush partialFlush) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.Index(r.window.partialFlushes, flush)
	if i >= 0 {
		r.window.partialFlushes = slices.Delete(r.window.partialFlushes, i, i+1)
	}
	return i >= 0
}

func (r *Recorder) describe(x *core.Ctx, rule rule, spec *core.Spec, args [][]byte, began time.Time) change {
	c := r.newChange(x, rule.kind, began)
	c.action = "ran " + commandName(spec)
	if rule.shown != nil {
		c.details = joinArguments(rule.shown(spec, args))
	}
	if name := spec.FullName(); name == "flushall" || name == "flushdb" {
		// The archive rounds the times of writes up, and has a restore point between the last one and the flush.
		c.time++
	}
	if !rule.inDB {
		return c
	}
	number := slots.TenantOf(x.C.DB)
	c.details += " in database " + strconv.Itoa(x.C.DB-int(number))
	if number != 0 && !c.byTenant {
		c.Tenant = strconv.Itoa(int(number))
		if t := r.o.Env.Tenants.Find(number); t != nil {
			c.Tenant = t.Definition().Name
		}
		c.details += " of tenant " + c.Tenant
	}
	return c
}

// newChange takes the user and the addresses from the connection, and never from a command's arguments.
func (r *Recorder) newChange(x *core.Ctx, kind overview.EventKind, began time.Time) change {
	c := change{kind: kind, time: began.UnixMilli(), byTenant: x.C.Has(core.ClientTenant)}
	c.User = printable([]byte(x.C.User))
	if c.byTenant {
		c.Tenant = c.User
	}
	peer, declared := r.o.Addresses(x)
	c.Client = printable([]byte(peer))
	address, err := netip.ParseAddrPort(declared)
	if err == nil && declared != peer {
		c.Via = c.Client // any client can claim to be a proxy, so the real peer stays visible
		c.Client = printable([]byte(address.String()))
	}
	if x.C.Has(core.ClientInScript) {
		c.context = " in a script"
	} else if x.C.Has(core.ClientInExec) {
		c.context = " in a transaction"
	}
	return c
}

// record adds a change to the log and the timeline, unless it only repeats the previous ones.
func (r *Recorder) record(c change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.window.seriesOf(c)
	s.calls++
	if s.calls <= maxSeparate {
		s.last = r.entry(c, rand.Text(), timeline.Acted)
		r.publish(s.last)
		r.log(c)
		return
	}
	r.window.skip(c)
	e := s.last
	e.Repeats = s.calls - maxSeparate
	e.LastRepeat = c.time
	e.Cause += " It was repeated " + errtext.Count(int(e.Repeats), "time") + ", last at " + units.FormatTime(time.UnixMilli(c.time)) + "."
	r.publish(e)
}

func (r *Recorder) publish(e timeline.Entry) {
	if r.events != nil {
		r.events.Record(e)
	}
}

// entry returns the event for a change.
func (r *Recorder) entry(c change, id string, rank timeline.Rank) timeline.Entry {
	if r.events == nil {
		return timeline.Entry{}
	}
	view := r.o.Env.Cluster.View()
	e := overview.Event{Time: c.time, Kind: c.kind, Node: view.MyID(), Change: c.Change}
	e.Text = c.role() + " " + c.User + " " + c.action + c.details + "."
	node := view.MyID()
	host, port := view.ClientAddress(node, false)
	if port == 0 {
		host, port = view.ClientAddress(node, true)
	}
	if host != "" && port != 0 {
		node = net.JoinHostPort(host, strconv.Itoa(port))
	}
	e.Cause = strings.TrimSpace("Sent " + c.origin() + " to node " + node + ". " + c.note)
	return timeline.Entry{Event: e, ID: id, Rank: rank}
}

func (c *change) role() string {
	if c.byTenant {
		return "Tenant"
	}
	return "User"
}

func (c *change) origin() string {
	text := "by " + c.Client + c.context
	if c.Via != "" {
		text += " through the proxy at " + c.Via
	}
	return text
}

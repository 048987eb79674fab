package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/resp"
	"clusternode/slots"
)

// Cluster clients keep using a node for some seconds after it has given up its slots. A node that is stopping, or has
// been removed from its cluster, therefore sends them to the other nodes.

const (
	// departed are the denials in which commands go through departure.refusal.
	departed = denyRemoved | denyStopping | denyExited
	// mapLifetime is how long a removed node hands out the slot map of its former cluster, which it cannot update.
	// Jedis asks its seeds first, so an outdated map would keep it from finding a new primary.
	mapLifetime = time.Minute
	// usePrecision is how far departure.usedUntil may lag.
	usePrecision = 100 * time.Millisecond
)

// departure redirects the clients of a node that no longer serves its cluster.
type departure struct {
	// former is the last view of a working cluster, if the node had no slots in it. Otherwise it is nil.
	former     atomic.Pointer[cluster.View]
	mapExpires atomic.Pointer[time.Time] // nil unless the node has been removed
	usedUntil  atomic.Int64              // when the node will count as unused, in nanoseconds since its start
}

func ownsSlots(v *cluster.View) bool { return !v.IsReplica() && len(v.ShardSlots()) > 0 }

// isOutside reports whether a node has no slots, and has no peers or has been forgotten by them.
func isOutside(v *cluster.View) bool {
	return !ownsSlots(v) && (len(v.MemberIDs()) == 1 || v.Autopilot().Forgotten)
}

// clusterNeedsNode reports whether writes would fail while a node without slots is away, so that it should restart as
// soon as it can. It assumes that the node's primary has the same settings. stillUp is asked about the nodes that
// matter and were connected in v.
func clusterNeedsNode(v *cluster.View, cfg *config.Config, stillUp func(id string) bool) bool {
	var others []string // that are connected
	for _, c := range v.Contacts() {
		if c.ID != v.MyID() && !v.Failed(c.ID) && v.Connected(c.IP, cmp.Or(c.Port, c.TLSPort)) {
			others = append(others, c.ID)
		}
	}
	present := func(ids, except []string) (count int) {
		for _, id := range ids {
			if slices.Contains(others, id) && !slices.Contains(except, id) && stillUp(id) {
				count++
			}
		}
		return count
	}
	voters, primary := v.Voters(), []string{v.MyPrimaryID()}
	if slices.Contains(voters.IDs, v.MyID()) && present(voters.IDs, voters.Abstaining) < voters.Quorum {
		return true
	}
	if !v.IsReplica() {
		return false
	}
	replicas, sync := slices.DeleteFunc(v.ShardMates(), v.Regions().Distant), v.Durability()
	return present(primary, nil) == 0 ||
		present(replicas, primary) < int(cfg.Int("min-replicas-to-write")) ||
		!sync.Async() && present(sync.Replicas, nil) < int(cfg.Int("cluster-min-in-sync-replicas"))
}

// watchEvery is how often a node that only redirects looks for the others, and how long it waits for each.
const watchEvery = 500 * time.Millisecond

// awaitNeed returns when the cluster needs this node back, or ctx ends. The cluster bus is closed, so it watches the
// client ports of the nodes in its last view.
func (s *Server) awaitNeed(ctx context.Context, v *cluster.View) {
	tlsSwitch := netx.TLSSwitch(s.cfg)
	accepts := func(id string) bool {
		host, port := v.ClientAddress(id, s.cfg.Bool(tlsSwitch))
		nc, err := s.dialer(watchEvery, tlsSwitch).Dial(ctx, net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			nc.Close()
		}
		return err == nil
	}
	for !clusterNeedsNode(v, s.cfg, accepts) && netx.Sleep(ctx.Done(), watchEvery) {
	}
}

// observe takes each new view, and reports whether the node has been removed and still knows its former cluster.
func (d *departure) observe(v *cluster.View) (removed bool) {
	switch {
	case isOutside(v) && d.former.Load() != nil:
		d.mapExpires.CompareAndSwap(nil, new(time.Now().Add(mapLifetime)))
		return true
	case v.OK() && !isOutside(v) && !ownsSlots(v):
		d.former.Store(v)
	default:
		d.former.Store(nil)
	}
	d.mapExpires.Store(nil)
	return false
}

// noteAsked records that an application uses the node. Every worker calls it for each command, so it seldom writes.
func (d *departure) noteAsked(now int64) {
	if until := now + int64(redirectQuiet); until-d.usedUntil.Load() > int64(usePrecision) {
		d.usedUntil.Store(until)
	}
}

// inUse reports whether an application has used the node recently.
func (d *departure) inUse(now int64) bool { return now < d.usedUntil.Load() }

// SlotMap implements core.Env.Departure.
func (d *departure) SlotMap(x *core.Ctx) *cluster.View {
	v := x.Env.Cluster.View()
	if former := d.former.Load(); former != nil && isOutside(v) && loadsSlotMap(x) {
		return former
	}
	return v
}

// loadsSlotMap reports whether the bound command is that of a cluster client which loads its slot map. Tools use
// CLUSTER NODES and SHARDS as well, and must see that a removed node is empty, so that they can add it again.
func loadsSlotMap(x *core.Ctx) bool {
	switch x.Spec.FullName() {
	case "cluster|slots":
		return true
	case "cluster|shards":
		return x.C.LibName != ""
	case "cluster|nodes":
		return strings.HasPrefix(x.C.LibName, "Lettuce")
	}
	return false
}

// refusal returns the reply to the bound command in one of the departed states, or "" if it takes the usual path.
func (d *departure) refusal(x *core.Ctx, client *scope, transaction []queued, state denial, now int64) string {
	former := d.former.Load()
	switch {
	case client.forwarded && state&denyExited != 0:
		return errStopping
	case client.forwarded, former == nil: // a proxy has its own slot table, and repeats what this node refuses
		return ""
	}
	calls := []queued{{spec: x.Spec, args: x.Args}}
	if x.Spec.Name == "exec" {
		calls = append(calls, transaction...)
	}
	for _, q := range calls {
		if slot, redirects := redirectionSlot(x, q); redirects {
			d.noteAsked(now)
			if !followsMoved(x, q) {
				return hangUp(x)
			}
			owner := former.Table.Owner(slot)
			if owner == slots.NoNode {
				return resp.ErrDownUnbound
			}
			return directClient.redirectError(slots.Moved, slot, former.Table.Node(owner), x.C.Listener, x.C.Flags)
		}
	}
	expires, ended := d.mapExpires.Load(), state&denyExited != 0 && slices.ContainsFunc(calls, endsWithExit)
	switch {
	case ended && x.Spec.Is(core.Admin):
		return errExiting
	case ended, slices.ContainsFunc(calls, func(q queued) bool { return subscribes(q.spec) != 0 }):
		return hangUp(x)
	case expires != nil && time.Now().After(*expires) && loadsSlotMap(x):
		x.C.Flags |= core.ClientCloseAfterReply
		return fmt.Sprintf("ERR This node has been removed from its cluster. Connect to a member, such as %s.",
			anyPrimary(former, x.C))
	}
	return ""
}

// hangUp refuses the bound command by closing the connection. After an error, a client would keep using this node. A
// lost connection makes it reload its slot map.
func hangUp(x *core.Ctx) string {
	x.C.Flags |= core.ClientCloseAfterReply
	return noReply
}

// followsMoved reports whether the client would repeat a command after MOVED. From version 8 on, Jedis sends a command
// without keys to any node, and tries another one only after a lost connection.
func followsMoved(x *core.Ctx, q queued) bool {
	major, _, _ := strings.Cut(x.C.LibVer, ".")
	if version, _ := strconv.Atoi(major); version < 8 || !strings.HasPrefix(x.C.LibName, "jedis") {
		return true
	}
	return len(q.spec.AppendSlots(nil, x.Env, x.C, q.args, x.C.DB)) > 0
}

// redirectionSlot returns the slot for the MOVED reply to a command. A client sends some commands without keys to any
// node, so any slot will do for those. Others, such as FLUSHALL, are meant for this node and must not be redirected.
func redirectionSlot(x *core.Ctx, q queued) (slot slots.Slot, redirects bool) {
	if list := q.spec.AppendSlots(nil, x.Env, x.C, q.args, x.C.DB); len(list) > 0 {
		return list[0], true
	}
	if q.spec.Name == "publish" { // many clients choose the node by the slot of the channel
		return slots.Of(q.args[1]), true
	}
	return 0, runsScript(q.spec) || q.spec.QueriesDB
}

// endsWithExit reports whether a node that only redirects refuses a command. It keeps those that a client needs to
// connect, to load the slot map or to get a MOVED reply, and an operator to watch the node.
func endsWithExit(q queued) bool {
	switch q.spec.FullName() {
	case "info", "role", "time", "shutdown", "config|get", "cluster|info", "cluster|myid", "cluster|nodes",
		"cluster|shards", "cluster|slots":
		return false
	}
	return q.spec.Cats&(core.CatConnection|core.CatTransaction) == 0
}

// anyPrimary returns the address of a primary with slots, as a client would get it in a redirection.
func anyPrimary(v *cluster.View, c *core.Client) string {
	for r, owner := range v.Table.Owned() {
		moved := directClient.redirectError(slots.Moved, r.First, v.Table.Node(owner), c.Listener, c.Flags)
		return moved[strings.LastIndexByte(moved, ' ')+1:]
	}
	return "one of its seeds"
}

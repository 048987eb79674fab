package server

import (
	"strconv"

	"clusternode/internal/access/fanout"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/slots"
)

// A proxied connection carries the commands of one proxy client. When the node refuses one that the proxy will repeat,
// it skips all later ones until the proxy resumes it. Otherwise a command could run after its successor.

// control executes the proxy's control command or a fan-out request, and reports whether args are one. They are not in
// the command table, so no permission, transaction or state of the node applies to them by itself.
func (w *worker) control(c *conn, args [][]byte) bool {
	const otherRoles = core.ClientPrimary | core.ClientReplica | core.ClientImports | core.ClientMonitor
	name, number := core.ProxyControl(args), ""
	switch {
	case fanout.IsRequest(args):
		w.serveFanout(c, args)
		return true
	case name == "begin" && w.s.bus != nil && !c.Has(otherRoles):
		if !c.Has(core.ClientProxied) {
			c.Flags |= core.ClientProxied
			w.s.logOut(c) // the certificate is that of the proxy's node
			if slots.TenantOf(c.DB) != 0 {
				c.DB = 0
			}
		}
		number = proxy.ReportsPositions
	case asksForLink(args) && w.s.bus != nil && c.commands == 0 && !c.Has(core.ClientProxied|otherRoles) && len(w.handOff.unparsed) == 0:
		acceptLink(w, c, string(args[2]), string(args[3]))
	case !c.Has(core.ClientProxied):
		return false
	case name == "position":
		w.w.Buf = c.proxy.written.Report(w.w.Buf, c.wrote)
		return true
	case c.listenControl(&w.w, args):
		return true
	case proxy.IsMove(args) && c.proxy.pipe != nil:
		w.moveSubscriptions(c, args)
		return true
	case name == "resume":
		c.Flags &^= core.ClientSkipping | core.ClientAsking
		w.s.abandonWatches(c)
	case name == "asking":
		c.Flags, c.lastCmd = c.Flags|core.ClientAsking, w.s.env.Table.Original("asking") // see afterReply
	case name == "adopt":
		c.wrote = w.s.repl.Stream.Offset()
	case proxy.IsInherit(args) && w.s.bus != nil:
		serves, offset := w.servedWeight() != 0, int64(0)
		number, offset = proxy.Inherit(args, w.s.bus.node.View(), w.s.repl.IDHash(), serves)
		c.wrote = max(offset, min(c.wrote, w.s.repl.Stream.Offset())) // a full resynchronization may have lowered that
	case len(args) == 4 && core.ProxyControl(args[:2]) == "moved":
		moved, movedErr := slots.SetFromBitmap(args[2])
		gone, err := slots.SetFromBitmap(args[3])
		if movedErr == nil && err == nil && !w.s.bus.leftBehind(moved, gone, c.created) {
			number = " 1"
		}
	case name == "slots":
		number = " " + strconv.FormatUint(w.servedWeight(), 10)
	case name == "boot":
		number = " " + strconv.FormatInt(w.s.start.time.UnixNano(), 10)
	case c.proxy.declare(args):
		return true
	case name != "mark":
		return false
	case c.proxy.pipe != nil:
		number = c.proxy.pipe.mover.TakeResult()
	}
	subscriptions := 0
	if c.subs.Joined() {
		subscriptions = c.subs.Total()
	}
	core.WriteFrame(&w.w, "="+strconv.Itoa(subscriptions)+number)
	return true
}

// servedWeight is slots.Table.ServedWeight, or 0 if the node cannot serve all of its slots now.
func (w *worker) servedWeight() uint64 {
	const noData = denyLoading | denyAsyncLoading | denyRecovering
	w.tick()
	denied := denial(w.s.denials.Load())
	lacksData := denied&noData != 0 || denied.hidesSlots(w.s.repl.Commits)
	if !w.leases() || w.s.Replica() || lacksData || w.s.slotMoves.holds.All.Load() != nil {
		return 0
	}
	return w.s.table.Load().ServedWeight()
}

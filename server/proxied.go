package server

import (
	"strconv"

	"clusternode/command"
	"clusternode/internal/fanout"
	"clusternode/slots"
)

// A proxied connection carries the commands of one proxy client. When the node refuses one that the proxy will repeat,
// it skips all later ones until the proxy resumes it. Otherwise a command could run after its successor.

// control executes the proxy's control command or a fan-out request, and reports whether args are one. They are not in
// the command table, so no permission, transaction or state of the node applies to them by itself.
func (w *worker) control(c *conn, args [][]byte) bool {
	const otherRoles = command.ClientPrimary | command.ClientReplica | command.ClientImports | command.ClientMonitor
	name, number := command.ProxyControl(args), ""
	switch {
	case fanout.IsRequest(args):
		w.serveFanout(c, args)
		return true
	case name == "begin" && w.s.bus != nil && !c.Has(otherRoles):
		if !c.Has(command.ClientProxied) {
			c.Flags |= command.ClientProxied
			w.s.logOut(c) // the certificate is that of the proxy's node
			if slots.TenantOf(c.DB) != 0 {
				c.DB = 0
			}
		}
	case asksForLink(args) && w.s.bus != nil && c.commands == 0 && !c.Has(command.ClientProxied|otherRoles) && len(w.handOff.unparsed) == 0:
		acceptLink(w, c, string(args[2]), string(args[3]))
	case !c.Has(command.ClientProxied):
		return false
	case c.listenControl(&w.w, args):
		return true
	case name == "resume":
		c.Flags &^= command.ClientSkipping | command.ClientAsking
		w.s.abandonWatches(c)
	case name == "asking":
		c.Flags, c.lastCmd = c.Flags|command.ClientAsking, w.s.env.Table.Original("asking") // see afterReply
	case name == "adopt":
		c.wrote = w.s.repl.Stream.Offset()
	case len(args) == 4 && command.ProxyControl(args[:2]) == "moved":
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
	}
	subscriptions := 0
	if c.subs != nil {
		subscriptions = c.subs.Total()
	}
	command.WriteFrame(&w.w, "="+strconv.Itoa(subscriptions)+number)
	return true
}

// servedWeight is slots.Table.ServedWeight, or 0 if the node cannot serve all of its slots now.
func (w *worker) servedWeight() uint64 {
	const noData = denyLoading | denyAsyncLoading | denyRecovering | denyInSync
	w.tick()
	if !w.leases() || w.s.Replica() || denial(w.s.denials.Load())&noData != 0 || w.s.slotMoves.holds.All.Load() != nil {
		return 0
	}
	return w.s.table.Load().ServedWeight()
}

// proxyRefusal returns the error for a command that is not available to a proxied connection, or "".
func (w *worker) proxyRefusal(c *conn, spec *command.Spec, args [][]byte) string {
	db := c.DB
	switch name := spec.FullName(); {
	case !c.Has(command.ClientProxied):
		return ""
	case c.Has(command.ClientTenant) && (spec.Is(command.Admin|command.Protected) || spec == w.s.specs.migrate) && !command.ProxyAsksAllNodes(spec):
		return "" // its permissions decide, and it cannot use the node's port instead
	case (name == "acl|setuser" || name == "acl|deluser") && w.s.routes.Shared(&c.Client, spec, args) == nil:
		return command.NeedsNodePort(spec)
	case c.Has(command.ClientMulti):
		db = c.queueDB
	}
	text := w.s.env.ProxyRefusal(spec, args, db, c.Has(command.ClientMulti|command.ClientInExec))
	if text != "" && c.Has(command.ClientRelayed) && spec.Listens() {
		return ""
	}
	return text
}

// routeScan routes SCAN in a sharded database by its cursor.
func (w *worker) routeScan(c *command.Client, t *slots.Table) string {
	slot, ok := command.ProxyScanSlot(w.cx.Args[1])
	if !ok {
		return "" // the handler reports it
	}
	return w.verdict(c, t, slots.Request{Slot: slot, Asking: c.Has(command.ClientAsking), Fenced: w.lease.fenced}, func() (existing, missing int) {
		if command.ProxyScanLeaves(w.cx.Args[1], t) {
			return 0, 1
		}
		return 1, 0
	})
}

// framed answers a proxied connection's refused command with a frame if it has to, and reports whether it did.
func (w *worker) framed(c *conn, spec *command.Spec, text string) bool {
	switch {
	case c.Has(command.ClientSkipping):
		command.WriteFrame(&w.w, "")
	case c.Has(command.ClientProxied) && command.ProxyRepeats(spec, text):
		w.meter.perCmd[spec.ID()].rejected++
		c.lastCmd, w.batch.n = spec, 0 // the rest of a batch is parsed again
		w.discard(c)
		c.Flags |= command.ClientSkipping
		command.WriteFrame(&w.w, text)
		w.countError(text)
	default:
		return false
	}
	w.tick()
	return true
}

package server

import (
	"clusternode/command"
	"clusternode/resp"
	"clusternode/slots"
)

// This file and proxied_scripts.go have the functions of proxyClient, a client of the proxy port of any node.

func proxyRefusal(c *conn, spec *command.Spec, args [][]byte) string {
	administers := spec.Is(command.Admin|command.Protected) || spec == c.s.specs.migrate
	switch name := spec.FullName(); {
	case c.Has(command.ClientSkipping):
		return "skipped" // frameRefusal sends a frame instead
	case administers && c.Has(command.ClientTenant) && !command.ProxyAsksAllNodes(spec):
		return "" // the tenant's permissions decide, because it cannot use the node's port instead
	case spec.Listens() && c.Has(command.ClientRelayed):
		return ""
	case (name == "acl|setuser" || name == "acl|deluser") && c.s.routes.Shared(&c.Client, spec, args) == nil:
		return command.NeedsNodePort(spec)
	}
	return c.s.env.ProxyRefusal(spec, args, c.nextDB(), c.Has(command.ClientMulti|command.ClientInExec))
}

// routeProxied routes SCAN in a sharded database by its cursor. SUNSUBSCRIBE is not routed, because the proxy knows
// where it has subscribed, possibly in another database.
func routeProxied(w *worker, c *conn, spec *command.Spec, t *slots.Table) (string, bool) {
	if spec.Name != "scan" {
		return "", spec.Name == "sunsubscribe" && c.Has(command.ClientRelayed)
	}
	slot, ok := command.ProxyScanSlot(w.cx.Args[1])
	if !ok {
		return "", true // the handler reports the invalid cursor
	}
	return w.verdict(c, t, slots.Request{Slot: slot, Asking: c.Has(command.ClientAsking), Fenced: w.lease.fenced}, func() (existing, missing int) {
		if command.ProxyScanLeaves(w.cx.Args[1], t) {
			return 0, 1
		}
		return 1, 0
	}), true
}

// frameRefusal answers with a frame if the proxy will repeat the command.
func frameRefusal(w *worker, c *conn, spec *command.Spec, b *blocking, refusal string) (string, bool) {
	switch {
	case c.Has(command.ClientSkipping):
		command.WriteFrame(&w.w, "")
	case command.ProxyRepeats(spec, refusal):
		if b != nil {
			refusal += command.ProxyStreamIDs(spec, b.args)
		}
		c.lastCmd, w.batch.n = spec, 0 // the rest of a batch is parsed again
		w.discard(c)
		c.Flags |= command.ClientSkipping
		command.WriteFrame(&w.w, refusal)
		w.countRejection(spec, refusal)
	case refusal == resp.ErrCrossSlot:
		return resp.ErrProxyCrossSlot, false
	default:
		return refusal, false
	}
	w.tick()
	return "", true
}

package server

import (
	"clusternode/command"
	"clusternode/internal/proxy"
	"clusternode/resp"
	"clusternode/slots"
)

// proxyClient is a client of the proxy port of any node. Its placeScripting is in proxied_scripts.go.
type proxyClient struct{ directClient }

var proxyRules = kindRules{standalone: true, forwarded: true}

func (proxyClient) refusal(c *conn, spec *command.Spec, args [][]byte) string {
	switch name := spec.FullName(); {
	case c.Has(command.ClientSkipping):
		return "skipped" // intercept sends a frame instead
	case spec.Listens() && c.Has(command.ClientRelayed):
		return ""
	case (name == "acl|setuser" || name == "acl|deluser") && c.s.routes.Shared(&c.Client, spec, args) == nil:
		return command.NeedsNodePort(spec)
	}
	return c.s.env.ProxyRefusal(spec, args, c.nextDB(), c.Has(command.ClientMulti|command.ClientInExec))
}

// routeKeyless routes SCAN in a sharded database by its cursor. SUNSUBSCRIBE is not routed, because the proxy knows
// where it has subscribed, possibly in another database.
func (proxyClient) routeKeyless(w *worker, c *conn, spec *command.Spec, t *slots.Table) (string, bool) {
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

func (proxyClient) redirection(v slots.Verdict, slot slots.Slot, to *slots.Node, _ int, _ bool) string {
	return command.ProxyRedirect(v, slot, to)
}

// intercept answers with a frame if the proxy will repeat the command.
func (proxyClient) intercept(w *worker, c *conn, spec *command.Spec, b *blocking, refusal string) (string, bool) {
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

// mayIdle leaves the decision to the client's own node, because no other can tell that the client is idle.
func (proxyClient) mayIdle(c *conn) bool {
	switch link, pipe := c.proxy.link, c.proxy.pipe; {
	case link != nil:
		return link.Channels() > 0
	case pipe != nil && pipe.from.Proxy:
		return pipe.usage.State != proxy.Idle || pipe.usage.Subscribed
	}
	return c.Has(command.ClientAuthenticated)
}

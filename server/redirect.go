package server

import (
	"strconv"

	"clusternode/internal/command/core"
)

// Outside cluster mode, a replica sends clients that declared CLIENT CAPA redirect to its primary.

func redirectTo(host string, port int) string { return "REDIRECT " + host + ":" + strconv.Itoa(port) }

// primaryRedirect returns the REDIRECT error for such a client's command, or "" if it runs here.
func (w *worker) primaryRedirect(c *conn, spec *core.Spec) string {
	if !w.s.repl.Replica.Load() {
		return ""
	}
	flags := core.Write
	if !c.Has(core.ClientReadOnly) {
		flags |= core.ReadOnly
	}
	belongsThere := func(s *core.Spec) bool { return s.Is(flags) }
	if !belongsThere(spec) && !(spec == w.s.specs.exec && c.queuedAny(belongsThere)) {
		return ""
	}
	if host, port, ok := w.s.repl.link.Primary(); ok {
		return redirectTo(host, port)
	}
	return ""
}

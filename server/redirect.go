package server

import (
	"strconv"

	"clusternode/command"
)

// Outside cluster mode, a replica sends clients that declared CLIENT CAPA redirect to its primary.

func redirectTo(host string, port int) string { return "REDIRECT " + host + ":" + strconv.Itoa(port) }

// primaryRedirect returns the REDIRECT error for such a client's command, or "" if it runs here.
func (w *worker) primaryRedirect(c *conn, spec *command.Spec) string {
	if !w.s.repl.Replica.Load() {
		return ""
	}
	flags := command.Write
	if !c.Has(command.ClientReadOnly) {
		flags |= command.ReadOnly
	}
	belongsThere := func(s *command.Spec) bool { return s.Is(flags) }
	if !belongsThere(spec) && !(spec == w.s.specs.exec && c.queuedAny(belongsThere)) {
		return ""
	}
	if host, port, ok := w.s.repl.link.Primary(); ok {
		return redirectTo(host, port)
	}
	return ""
}

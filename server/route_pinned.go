package server

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// replyAsEmptyShard answers a command that cluster clients send to every primary, in a pinned database that another
// primary owns. They would follow a redirection, and so count the owner's keys several times. It reports false for any
// other command, and for a SCAN that was interrupted by a migration.
func (w *worker) replyAsEmptyShard(c *conn, spec *core.Spec, redirection string) bool {
	keys, args := w.cx.Keys, w.cx.Args
	pinned := len(keys) == 1 && keys[0].WholeDB && c.DB < slots.FirstTenantDB // only tools select a tenant's database
	asksOneShard := !c.scope.standalone && !c.Has(core.ClientMulti) && !w.s.busReplica()
	if !pinned || !asksOneShard || !strings.HasPrefix(redirection, "MOVED ") {
		return false
	}
	flushOption := len(args) == 2 && (core.EqualFold(args[1], "sync") || core.EqualFold(args[1], "async"))
	switch {
	case spec.Name == "dbsize":
		w.w.Int(0)
	case spec.Name == "keys":
		w.w.Array(0)
	case spec.Name == "scan" && string(args[1]) == "0":
		w.w.Array(2)
		w.w.BulkString("0")
		w.w.Array(0)
	case spec.Name == "flushdb" && (len(args) == 1 || flushOption):
		w.w.OK()
	default:
		return false
	}
	w.meter.countCall(c, spec)
	return true
}

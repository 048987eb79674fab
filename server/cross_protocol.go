package server

import (
	"bytes"
	"time"

	"clusternode/internal/command/core"
)

// dropHTTP closes the connection if an unknown command is part of an HTTP request, and reports whether it did.
// Otherwise a web page could make a browser post to the client port, and the body would run as inline commands.
func (w *worker) dropHTTP(c *conn, name []byte) bool {
	if c.Has(core.ClientPrimary) || !bytes.EqualFold(name, []byte("post")) && !bytes.EqualFold(name, []byte("host:")) {
		return false
	}
	c.closing = true
	next, now := &w.s.obs.nextHTTPWarning, w.s.sinceStart()
	if due := next.Load(); now >= due && next.CompareAndSwap(due, now+int64(time.Minute)) {
		w.s.log.Warning("Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. "+
			"This is likely due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. Connection from %s aborted.", c.addr)
	}
	return true
}

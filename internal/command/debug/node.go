package debug

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// Debugger is implemented by a Node that supports the DEBUG subcommands that act on the server
// rather than on keys. All methods but DebugLog are called under the gate.
type Debugger interface {
	// DebugLog writes a message to the server log.
	DebugLog(message string)
	// PauseCron stops or resumes the node's periodic work.
	PauseCron(paused bool)
	// FeedReplicas sends a command, encoded in RESP, to the replicas without running it.
	FeedReplicas(command []byte) error
	// ChangeReplicationID replaces the replication ID and clears the secondary one.
	ChangeReplicationID()
}

// withDebugger makes a handler that replies OK unless f fails.
func withDebugger(f func(c *core.Ctx, d Debugger) error) core.Handler {
	return func(c *core.Ctx) {
		d, ok := c.Env.Node.(Debugger)
		if !ok {
			debugUnknown(c)
			return
		}
		if err := f(c, d); err != nil {
			c.W.Error("ERR " + err.Error())
			return
		}
		c.W.OK()
	}
}

func debugLog(c *core.Ctx, d Debugger) error {
	d.DebugLog(string(c.Args[2]))
	return nil
}

func debugPauseCron(c *core.Ctx, d Debugger) error {
	n, _ := resp.ParseInt(c.Args[2]) // as in Redis, anything but a number is 0
	d.PauseCron(n != 0)
	return nil
}

func debugReplicate(c *core.Ctx, d Debugger) error {
	return d.FeedReplicas(core.AppendCommand(nil, c.Args[2:]))
}

func debugChangeReplID(_ *core.Ctx, d Debugger) error {
	d.ChangeReplicationID()
	return nil
}

func debugError(c *core.Ctx) { c.W.Error(string(c.Args[2])) }

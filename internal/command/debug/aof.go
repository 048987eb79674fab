package debug

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// debugAOFFlushSleep is DEBUG AOF-FLUSH-SLEEP microseconds.
func debugAOFFlushSleep(c *core.Ctx) {
	micros, ok := resp.ParseInt(c.Args[2])
	if !ok {
		c.W.Error(resp.ErrNotInteger)
		return
	}
	c.Env.Debug.AOFFlushSleep.Store(min(max(micros, 0), maxSleep*1e6) * int64(time.Microsecond))
	c.W.OK()
}

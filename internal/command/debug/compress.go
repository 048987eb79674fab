package debug

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
)

// debugCompressValues is DEBUG COMPRESS-VALUES [ALWAYS 0|1]. Like DEBUG SLEEP, it waits inside the keyspace.
func debugCompressValues(c *core.Ctx) {
	compression := c.KS.Compression()
	switch {
	case len(c.Args) == 4 && core.EqualFold(c.Args[2], "always"):
		on, ok := core.IntBetween(c, c.Args[3], 0, 1, "")
		if !ok {
			return
		}
		compression.SetAlways(on == 1)
	case len(c.Args) > 2:
		c.W.Error(resp.ErrSyntax)
		return
	case !compression.Active():
		c.W.Error("ERR This node does not compress values. Set value-compression yes on it and on its replicas.")
		return
	}
	for {
		result, training := compression.Shrink()
		if training != nil {
			<-training
		} else if result != keyspace.EvictedOne {
			break
		}
	}
	c.W.OK()
}

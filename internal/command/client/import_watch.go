package client

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// The limits of CLIENT IMPORT-WATCH. Each write is compared with the databases of all watches.
const (
	maxWatchID          = 64
	maxWatchedDatabases = 1024
)

// clientImportWatch implements CLIENT IMPORT-WATCH id (ON [db ...] | OFF).
func clientImportWatch(c *core.Ctx) {
	id, mode, numbers := string(c.Args[2]), c.Args[3], c.Args[4:]
	switch {
	case core.EqualFold(mode, "off") && len(numbers) == 0:
		c.Env.ImportWatches.End(id)
		core.SetClientFlag(c.C, core.ClientImportWatch, false)
		c.W.OK()
		return
	case !core.EqualFold(mode, "on"):
		c.W.Error(resp.ErrSyntax)
		return
	case len(id) > maxWatchID || len(numbers) > maxWatchedDatabases:
		c.W.Error("ERR A watch can have an ID of at most 64 bytes, and at most 1024 databases")
		return
	}
	var databases []int
	for _, arg := range numbers {
		db, ok := resp.ParseInt(arg)
		if !ok || db < 0 {
			c.W.Error("ERR DB index is out of range")
			return
		}
		databases = append(databases, int(db))
	}
	core.SetClientFlag(c.C, core.ClientImportWatch, true)
	if write := c.Env.ImportWatches.Watch(id, databases); write != "" {
		c.W.BulkString(write)
	} else {
		c.W.Null()
	}
}

package debug

import "clusternode/internal/command/core"

// ReplacementWatcher is an optional interface of Files.
type ReplacementWatcher interface {
	// DataReplaced is called after a command has changed the data without replicating that.
	DataReplaced()
}

func dataReplaced(c *core.Ctx) {
	if w, ok := c.Env.Files.(ReplacementWatcher); ok {
		w.DataReplaced()
	}
}

// debugReload is DEBUG RELOAD [MERGE] [NOFLUSH] [NOSAVE]: the data goes through
// the dump file. If that cannot be loaded the data stays.
func debugReload(c *core.Ctx) {
	save, flush, merge := true, true, false
	for _, option := range c.Args[2:] {
		switch {
		case core.EqualFold(option, "nosave"):
			save = false
		case core.EqualFold(option, "noflush"):
			flush = false
		case core.EqualFold(option, "merge"):
			merge = true
		default:
			c.W.Error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
			return
		}
	}
	files := c.Env.Files
	if save && files.Save() != nil {
		c.W.Error("ERR")
		return
	}
	err := files.Reload(flush, merge)
	if !save && (err == nil || !flush) { // without a flush, some keys may have been added before an error
		dataReplaced(c)
	}
	if err != nil {
		c.W.Error("ERR Error trying to load the RDB dump, check server logs.")
		return
	}
	for db := range c.KS.AllDBs() {
		core.WakeBlockedClients(c, db)
	}
	if c.Env.Events != nil {
		c.Env.Events.Flushed(c)
	}
	c.W.OK()
}

// debugLoadAOF is DEBUG LOADAOF: the data goes through the append-only file.
func debugLoadAOF(c *core.Ctx) {
	if c.C.Has(core.ClientInExec) { // the world is stopped, and the file's commands would wait for it
		c.W.Error("ERR DEBUG LOADAOF cannot be used in a transaction")
		return
	}
	if err := c.Env.Files.LoadAOF(); err != nil {
		c.W.Error("ERR " + err.Error())
		return
	}
	c.W.OK()
}

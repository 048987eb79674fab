package command

// Files are the files that have the node's data. The methods are called with the
// world stopped, unless they say otherwise.
type Files interface {
	// Save writes the dump file.
	Save() error
	// Reload loads the dump file. With flush its data takes the place of all that
	// there is, else it is added; merge lets its keys replace others of the same
	// name.
	Reload(flush, merge bool) error
	// LoadAOF replaces the data by what the append-only file has. The world is not
	// stopped, and the caller has not entered the keyspace.
	LoadAOF() error
}

// ReplacementWatcher is an optional interface of Files.
type ReplacementWatcher interface {
	// DataReplaced is called after a command has changed the data without replicating that.
	DataReplaced()
}

func (c *Ctx) dataReplaced() {
	if w, ok := c.Env.Files.(ReplacementWatcher); ok {
		w.DataReplaced()
	}
}

// debugReload is DEBUG RELOAD [MERGE] [NOFLUSH] [NOSAVE]: the data goes through
// the dump file. If that cannot be loaded the data stays.
func debugReload(c *Ctx) {
	save, flush, merge := true, true, false
	for _, option := range c.Args[2:] {
		switch {
		case equalFold(option, "nosave"):
			save = false
		case equalFold(option, "noflush"):
			flush = false
		case equalFold(option, "merge"):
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
		c.dataReplaced()
	}
	if err != nil {
		c.W.Error("ERR Error trying to load the RDB dump, check server logs.")
		return
	}
	for db := range c.KS.AllDBs() {
		c.waitersLookAgain(db)
	}
	if c.Env.Events != nil {
		c.Env.Events.Flushed(c)
	}
	c.W.OK()
}

// debugLoadAOF is DEBUG LOADAOF: the data goes through the append-only file.
func debugLoadAOF(c *Ctx) {
	if c.C.Has(ClientInExec) { // the world is stopped, and the file's commands would wait for it
		c.W.Error("ERR DEBUG LOADAOF cannot be used in a transaction")
		return
	}
	if err := c.Env.Files.LoadAOF(); err != nil {
		c.W.Error("ERR " + err.Error())
		return
	}
	c.W.OK()
}

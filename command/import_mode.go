package command

// In import mode (import-mode yes) a tool replays another server's writes on this primary. That server
// decides when a key expires and sends a DEL, so a write that arrives late must still find the key.
// Expired keys and hash fields are therefore kept, and hidden from all clients but the import source.

func clientImportSource(c *Ctx) {
	if !c.Env.Settings.ImportMode.Load() && !equalFold(c.Args[2], "off") {
		c.W.Error("ERR Server is not in import mode")
		return
	}
	clientMode(ClientImportSource)(c)
}

// seesExpired reports whether expired keys and hash fields still exist for the client.
func (c *Ctx) seesExpired() bool {
	return c.fromPrimary() || c.C.Has(ClientImportSource) && c.Env.Settings.ImportMode.Load()
}

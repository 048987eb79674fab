package core

// In import mode (import-mode yes) a tool replays another server's writes on this primary. That server
// decides when a key expires and sends a DEL, so a write that arrives late must still find the key.
// Expired keys and hash fields are therefore kept, and hidden from all clients but the import source.

// seesExpired reports whether expired keys and hash fields still exist for the client.
func (c *Ctx) seesExpired() bool {
	return FromPrimary(c) || c.C.Has(ClientImportSource) && c.Env.Settings.ImportMode.Load()
}

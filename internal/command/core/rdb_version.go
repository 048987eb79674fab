package core

import "clusternode/internal/datatype"

// RefuseForRDBVersion replies an error, and reports true, if a client is about to create a value that the RDB
// version it has configured cannot hold. t may be nil. What the primary or the AOF has is always accepted: files
// then get a newer version.
func RefuseForRDBVersion(c *Ctx, t *datatype.Type) bool {
	s := &c.Env.Settings
	if t == nil || !s.OldPayloads.Load() && !s.ValkeyPayloads.Load() || t.CodeVersion() == 0 || c.C.Has(ClientPrimary) {
		return false
	}
	c.W.Error("ERR The configured RDB version does not support the type '" + t.Name + "'. Set rdb-version to 11 first.")
	return true
}

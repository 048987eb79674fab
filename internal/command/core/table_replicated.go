package core

// LookupReplicated finds a command under the name that rename-command has taken from it, for a client that
// replays writes: the primary, the AOF, or the source of a slot migration. The replication stream has the
// original names of rewritten commands, and the primary may have renamed nothing.
//
// It finds only what such a stream needs, so that commands like CONFIG and EVAL stay disabled for everyone.
func (t *Table) LookupReplicated(c *Client, args [][]byte) *Spec {
	if !c.Has(ClientPrimary | ClientImports) {
		return nil
	}
	if name := args[0]; len(name) > 4 && EqualFold(name[:4], "_ft.") { // the internal names of Redis' search module
		if s := t.Lookup(name[1:]); s != nil && s.replicated(c, args) {
			return s
		}
	}
	for _, s := range t.renamed {
		if EqualFold(args[0], s.Name) && s.replicated(c, args) {
			return s
		}
	}
	return nil
}

// Original finds a command by its own lower-case name, whatever rename-command has done to it.
func (t *Table) Original(name string) *Spec {
	for _, s := range t.all {
		if s.full == name {
			return s
		}
	}
	return nil
}

func (s *Spec) replicated(c *Client, args [][]byte) bool {
	if len(s.Subs) > 0 && len(args) > 1 {
		if s = s.Sub(args[1]); s == nil {
			return false
		}
	}
	switch s.FullName() {
	case "select", "multi", "exec", "ping", "publish", "spublish":
		return true
	case "flushdb":
		return c.Has(ClientPrimary) || IsSlotFlush(c, args)
	case "migrate": // replicated as deletions
		return false
	}
	// The source of a migration may change only keys of the migrating slots.
	return s.Is(Write) && (len(s.Keys) > 0 || c.Has(ClientPrimary))
}

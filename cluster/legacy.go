package cluster

import "slices"

// A legacy cluster has run release 0.6.0 or older, and keeps those defaults of its release on which applications may
// rely. Each node decides that for itself, so that it needs no voters. It knows from its nodes.conf, or from any member
// that does not announce capNewCluster. The mark therefore reaches nodes that join later, and outlasts all the old
// ones.

// IsLegacy reports whether the file is that of a member of a legacy cluster. A file of Redis is not, because no
// application has used that cluster with our defaults.
func (s *Saved) IsLegacy() bool {
	inUse := len(s.Nodes) > 1 || slices.ContainsFunc(s.Nodes, func(n SavedNode) bool { return !n.Record.Claims.Empty() })
	return inUse && s.Boot != 0 && !s.newCluster
}

// inheritLegacy takes the mark from another member's record. A record that was rebuilt from a nodes.conf has no flags.
func (m *Machine) inheritLegacy(rec *Record) {
	if rec.Capabilities.Has(CapFlags) && !rec.Capabilities.Has(capNewCluster) {
		m.setLegacy(true)
	}
}

func (m *Machine) setLegacy(legacy bool) {
	if m.legacy == legacy {
		return
	}
	m.legacy = legacy
	m.self.rec.Capabilities = m.capabilities()
	m.dirty.record, m.dirty.view = true, true
	m.save(false)
}

// capabilities is what this node announces.
func (m *Machine) capabilities() Capabilities {
	if m.legacy {
		return m.cfg.capabilities() &^ capNewCluster
	}
	return m.cfg.capabilities()
}

// Legacy reports whether the cluster has run release 0.6.0 or older.
func (v *View) Legacy() bool { return v.legacy }

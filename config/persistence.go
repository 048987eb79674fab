package config

// DefaultPersistence reports whether the node has the persistence of a configuration with neither save nor appendonly.
// CONFIG SET ends that for as long as either has another value than its default. It takes no lock.
func (c *Config) DefaultPersistence() bool {
	return c.isUnset(byName["save"]) && c.isUnset(byName["appendonly"]) && !c.Sentinel()
}

// isUnset reports whether a directive has its default, and neither the configuration nor the cluster names it.
func (c *Config) isUnset(d *Directive) bool {
	cell := &c.cells[d.index]
	return !cell.named.Load() && !cell.shared.Load() && c.value(d).equal(d.def)
}

// endsDefaultPersistence reports whether a line of the directive does so even if it has the default value.
func (d *Directive) endsDefaultPersistence() bool { return d.Name == "save" || d.Name == "appendonly" }

// choosesByDefault reports whether the node may use another value than the default for as long as the directive is not
// given. CONFIG SET gives it even with the default, and CONFIG REWRITE then writes it.
func (d *Directive) choosesByDefault() bool { return d.Name == "appendfsync" }

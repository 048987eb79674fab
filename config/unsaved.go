package config

import (
	"maps"
	"slices"
	"strings"
)

// Change is Set for a client. Unlike a value that the node sets for itself, the new one is reported by Unsaved.
func (c *Config) Change(pairs []Pair, loopback bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := map[*Directive]Value{}
	for _, p := range pairs {
		if d := Lookup(p.Name); d != nil && d.Name != "import-mode" { // That mode must not outlast its import.
			before[d] = c.ownValue(d)
		}
	}
	if err := c.set(pairs, loopback); err != nil {
		return err
	}
	maps.Copy(before, c.saved)
	c.saved = before
	return nil
}

// Unsaved returns the sorted names of the directives that clients have changed, and that a restart would change again.
// It reads the configuration files if there is any change.
func (c *Config) Unsaved() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.unsaved()
}

func (c *Config) unsaved() (names []string) {
	maps.DeleteFunc(c.saved, func(d *Directive, old Value) bool { return c.ownValue(d).equal(old) })
	if len(c.saved) == 0 {
		return nil
	}
	if next, err := c.Reread(); err == nil { // Files that cannot be read have saved nothing.
		maps.DeleteFunc(c.saved, func(d *Directive, _ Value) bool {
			return d.codec.format(c.ownValue(d)) == d.codec.format(next.value(d))
		})
	}
	for d := range c.saved {
		if _, shared := c.overrides[d]; !shared {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Reread returns the configuration that the same command line would give now. It changes nothing.
func (c *Config) Reread() (*Config, error) {
	next := New()
	next.cwd, next.file = c.cwd, c.file
	next.put(Lookup("dir"), Value{str: c.cwd})
	cmd := parseArgs(c.args)
	if cmd.sentinel {
		next.enterSentinelMode()
	}
	cmd.file = c.file
	l := &loader{c: next}
	text, err := l.join(cmd, strings.NewReader(c.stdin))
	if err != nil {
		return nil, err
	}
	return next, l.lines(text)
}

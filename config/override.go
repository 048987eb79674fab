package config

import (
	"errors"
	"maps"
	"slices"
	"strings"
)

// override is a directive whose value comes from the cluster. The value in effect differs from wanted while a hook refuses it.
type override struct {
	own    Value // from the file, the command line or CONFIG SET
	wanted Value
}

// ownValue is the value without the cluster's override.
func (c *Config) ownValue(d *Directive) Value {
	if o, ok := c.overrides[d]; ok {
		return o.own
	}
	return c.value(d)
}

// Overridden reports whether the value of a directive comes from the cluster. A hook must not call it.
func (c *Config) Overridden(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.overrides[byName[name]]
	return ok
}

// checkOverrides refuses values that would make the node differ from its cluster.
func (c *Config) checkOverrides(ds []*Directive, staged map[*Directive]Value) error {
	for _, d := range ds {
		if o, ok := c.overrides[d]; ok && !staged[d].equal(o.wanted) {
			return &SetError{Arg: d.Name, Reason: "its value is shared by the cluster: use CLUSTER CONFIG SET, or CLUSTER CONFIG UNSET first"}
		}
	}
	return nil
}

// LookupShareable finds a directive that CLUSTER CONFIG SET accepts. Errors are *SetError.
func LookupShareable(name string) (*Directive, error) {
	switch d := Lookup(name); {
	case d == nil:
		return nil, &SetError{Arg: name, Unknown: true}
	case d.Shareable():
		return d, nil
	case d.Immutable():
		return nil, &SetError{Arg: name, Reason: "can't set immutable config"}
	case d.Sensitive():
		return nil, &SetError{Arg: name, Reason: "secrets cannot be shared: use CONFIG SET on each node"}
	}
	return nil, &SetError{Arg: name, Reason: "the directive is local to a node: use CONFIG SET on each node"}
}

// Canonical checks the arguments of CLUSTER CONFIG SET, and returns them with canonical names and values, each directive
// once. shared returns the value that the cluster has for a canonical name, or "". Errors are *SetError.
func Canonical(pairs []Pair, shared func(name string) string) ([]Pair, error) {
	var out []Pair
	for i, p := range pairs {
		d, err := LookupShareable(p.Name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(pairs[:i], func(before Pair) bool { return strings.EqualFold(before.Name, p.Name) }) {
			return nil, &SetError{Arg: p.Name, Reason: "duplicate parameter"}
		}
		text, err := d.canonical(p.Value, shared(d.Name))
		if err != nil {
			return nil, &SetError{Arg: strings.ToLower(p.Name), Reason: err.Error()}
		}
		// As in CONFIG SET, the last of a name and its alias wins.
		out = append(slices.DeleteFunc(out, func(before Pair) bool { return before.Name == d.Name }), Pair{d.Name, text})
	}
	return out, nil
}

// canonical returns the shared value after a change to text.
func (d *Directive) canonical(text, before string) (string, error) {
	if _, ok := d.codec.(outputLimitCodec); !ok {
		v, err := d.readArgument(text, d.def)
		if err != nil {
			return "", err
		}
		return d.codec.format(v), nil
	}
	// Only the classes that were named are shared. For the others, each node keeps its own limits.
	v := Value{list: make([]string, len(d.def.list))}
	if merged, err := d.readArgument(before, v); err == nil {
		v = merged
	}
	v, err := d.readArgument(text, v)
	if err != nil {
		return "", err
	}
	var words []string
	for i, class := range outputClasses {
		if limits := v.list[4*i+1 : 4*i+4]; limits[0] != "" {
			words = append(append(words, class), limits...)
		}
	}
	return strings.Join(words, " "), nil
}

// Override makes values the complete list of the cluster's values. Directives that are no longer listed return to the
// node's own values. All change in one step, as in Set, except those in the result, which keep their current values.
// prepareAOF may be nil. It runs like a hook before appendonly changes, and can refuse that.
func (c *Config) Override(values []Pair, prepareAOF func(on bool) error) (failed []*SetError) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.overrides == nil {
		c.overrides = make(map[*Directive]override)
	}
	staged, listed := make(map[*Directive]Value), make(map[*Directive]bool)
	for d, o := range c.overrides {
		staged[d] = o.own
	}
	for _, p := range values {
		d, err := LookupShareable(p.Name)
		if err != nil {
			failed = append(failed, &SetError{Arg: p.Name, Reason: "this release cannot share such a directive"})
			continue
		}
		listed[d] = true
		if staged[d], err = d.readArgument(p.Value, c.ownValue(d)); err != nil {
			failed, staged[d] = append(failed, &SetError{Arg: d.Name, Reason: err.Error()}), c.value(d)
		}
	}
	for d, v := range staged {
		c.overrides[d] = override{own: c.ownValue(d), wanted: v}
	}
	aof := byName["appendonly"]
	if v, ok := staged[aof]; ok && !v.equal(c.value(aof)) && prepareAOF != nil {
		if err := prepareAOF(v.num != 0); err != nil {
			failed = append(failed, &SetError{Arg: aof.Name, Reason: err.Error()})
			delete(staged, aof)
		}
	}
	for {
		refusal, refused := errors.AsType[*SetError](c.apply(slices.SortedFunc(maps.Keys(staged), compareNames), staged))
		if !refused {
			break
		}
		failed = append(failed, refusal)
		delete(staged, byName[refusal.Arg])
	}
	maps.DeleteFunc(c.overrides, func(d *Directive, o override) bool { return !listed[d] && c.value(d).equal(o.own) })
	for _, d := range Directives {
		c.cells[d.index].shared.Store(listed[d])
	}
	return failed
}

func compareNames(a, b *Directive) int { return a.index - b.index }

// Overrides returns the values from the cluster that are in effect, sorted by name.
func (c *Config) Overrides() (values []Pair) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range slices.SortedFunc(maps.Keys(c.overrides), compareNames) {
		if o, v := c.overrides[d], c.value(d); v.equal(o.wanted) || !v.equal(o.own) {
			values = append(values, Pair{d.Name, d.codec.format(v)})
		}
	}
	return values
}

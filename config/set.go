package config

import (
	"slices"
	"strings"

	"clusternode/resp"
)

// Pair is a parameter of CONFIG SET and its value, or what CONFIG GET says.
type Pair struct{ Name, Value string }

// SetError is why CONFIG SET changed nothing.
type SetError struct {
	Arg     string // the argument that is to blame
	Reason  string
	Unknown bool // Arg names no directive
}

// Error is Redis' text without the "ERR ".
func (e *SetError) Error() string {
	if e.Unknown {
		return "Unknown option or number of arguments for CONFIG SET - '" + resp.Quoted([]byte(e.Arg)) + "'"
	}
	return "CONFIG SET failed (possibly related to argument '" + resp.Quoted([]byte(e.Arg)) + "') - " + e.Reason
}

// Set changes several directives at once, or none. All values are checked
// first, then stored, then the hooks of those that changed run; if one fails
// the old values are put back and its text is the reason. loopback says that
// the asking client is on this machine, for enable-protected-configs local.
// Errors are *SetError.
func (c *Config) Set(pairs []Pair, loopback bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.set(pairs, loopback)
}

func (c *Config) set(pairs []Pair, loopback bool) error {
	ds, err := c.mayChange(pairs, loopback)
	if err != nil {
		return err
	}
	staged, err := c.stage(ds, pairs)
	if err != nil {
		return err
	}
	if err := c.checkOverrides(ds, staged); err != nil {
		return err
	}
	if err := c.checkSparseLimits(ds, staged); err != nil {
		return err
	}
	if err := c.checkNewSecrets(staged); err != nil {
		return err
	}
	if err := c.checkAutopilotMode(staged); err != nil {
		return err
	}
	if err := c.apply(ds, staged); err != nil {
		return err
	}
	for _, d := range ds {
		if d.choosesByDefault() {
			c.cells[d.index].named.Store(true)
		}
		if c.Sentinel() || d.editedInFile() {
			c.origins[d.index] = origin{source: setAtRunTime}
		}
	}
	return nil
}

// ErrLoading is the error for a change that has to wait until the dataset is loaded.
var ErrLoading error = wording(resp.ErrLoading)

// CheckLoading is called before Set while the dataset is loaded. It returns ErrLoading if a directive decides where
// or how the data is stored, unless Set would refuse the names up to that one anyway.
func (c *Config) CheckLoading(pairs []Pair, loopback bool) error {
	i := slices.IndexFunc(pairs, func(p Pair) bool { d := Lookup(p.Name); return d == byName["dir"] || d == byName["appendonly"] })
	if i < 0 {
		return nil
	}
	if _, err := c.mayChange(pairs[:i+1], loopback); err != nil {
		return err
	}
	return ErrLoading
}

// mayChange finds the directives and refuses what may not be set, even if the
// value is valid.
func (c *Config) mayChange(pairs []Pair, loopback bool) ([]*Directive, error) {
	ds := make([]*Directive, len(pairs))
	for i, p := range pairs {
		d := Lookup(p.Name)
		switch {
		case d == nil:
			return nil, &SetError{Arg: p.Name, Unknown: true}
		case d.Name == "cluster-voters":
			return nil, &SetError{Arg: p.Name, Reason: "can't set immutable config: use CLUSTER VOTERS SET"}
		case d.Name == "cluster-active-region":
			return nil, &SetError{Arg: p.Name, Reason: "can't set immutable config: use CLUSTER REGION SWITCH"}
		case d.Name == "cluster-shards" || d.Name == "cluster-replicas" || d.Name == "cluster-balance":
			return nil, &SetError{Arg: p.Name, Reason: "can't set immutable config: use CLUSTER AUTOPILOT SCALE"}
		case d.Immutable():
			return nil, &SetError{Arg: p.Name, Reason: "can't set immutable config"}
		case d.isArchive() && c.Sentinel():
			return nil, &SetError{Arg: p.Name, Reason: errSentinelArchive}
		}
		if err := c.CheckProtected(p, loopback); err != nil {
			return nil, err
		}
		for j, before := range pairs[:i] {
			// CONFIG GET * lists a directive and its alias, so a command may have both if they agree.
			if strings.EqualFold(before.Name, p.Name) || ds[j] == d && before.Value != p.Value {
				return nil, &SetError{Arg: p.Name, Reason: "duplicate parameter"}
			}
		}
		ds[i] = d
	}
	return ds, nil
}

// CheckProtected returns a *SetError if enable-protected-configs does not let a client set the value. That concerns the
// protected directives, and an archive-url that names a directory.
func (c *Config) CheckProtected(p Pair, loopback bool) error {
	d := Lookup(p.Name)
	if d == nil {
		return nil
	}
	namesDirectory := d.Name == "archive-url" && strings.HasPrefix(strings.ToLower(p.Value), "file:")
	if (d.Protected() || namesDirectory) && !c.Allowed("enable-protected-configs", loopback) {
		return &SetError{Arg: p.Name, Reason: "can't set protected config"}
	}
	return nil
}

// Allowed reads one of the enable-... directives (no, yes, local) for a client.
func (c *Config) Allowed(name string, loopback bool) bool {
	switch c.String(name) {
	case "yes":
		return true
	case "local":
		return loopback
	}
	return false
}

// stage reads the new values without storing them.
func (c *Config) stage(ds []*Directive, pairs []Pair) (map[*Directive]Value, error) {
	staged := make(map[*Directive]Value, len(ds))
	for i, d := range ds {
		prev, again := staged[d]
		if !again {
			prev = c.value(d)
		}
		v, err := d.readArgument(pairs[i].Value, prev)
		if err != nil {
			return nil, &SetError{Arg: strings.ToLower(pairs[i].Name), Reason: err.Error()}
		}
		staged[d] = v
	}
	return staged, nil
}

// readArgument reads a value as CONFIG SET gets it. prev is the value that it changes.
func (d *Directive) readArgument(text string, prev Value) (Value, error) {
	words := []string{text}
	if d.is(manyWords) {
		words = strings.Split(text, " ")
	}
	if d.is(adds) {
		prev = Value{}
	}
	v, err := d.read(words, prev)
	if err == nil && d.Status == NotBuilt && !v.equal(d.def) {
		err = notBuiltError(d.Part)
	}
	return v, err
}

// apply stores the values and runs the hooks of those that changed, each hook
// once.
func (c *Config) apply(ds []*Directive, staged map[*Directive]Value) error {
	old := make(map[*Directive]Value, len(staged))
	var run []*hook
	var names []string // what each hook is for
	for _, d := range ds {
		if _, again := old[d]; again {
			continue
		}
		old[d] = c.value(d)
		if old[d].equal(staged[d]) && !d.is(reloads) {
			continue
		}
		for _, h := range c.hooks[d.index] {
			if !slices.Contains(run, h) {
				run, names = append(run, h), append(names, d.Name)
			}
		}
	}
	for d, v := range staged {
		c.put(d, v)
	}
	for i, h := range run {
		err := h.run(names[i])
		if err == nil {
			continue
		}
		for d, v := range old {
			c.put(d, v)
		}
		for j, h := range run[:i+1] {
			h.run(names[j]) // back to values that it accepted before
		}
		return &SetError{Arg: names[i], Reason: err.Error()}
	}
	return nil
}

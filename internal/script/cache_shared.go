package script

// Shared describes a cached script that all nodes of a cluster should have. It is part of the bus protocol.
type Shared struct {
	SHA   string `json:"sha"`
	Stamp int64  `json:"stamp"` // orders it relative to SCRIPT FLUSH; positive
	Keep  bool   `json:"keep"`  // it was loaded with SCRIPT LOAD
}

// maxKeptShared is the size of the kept scripts beyond which those from other nodes stay evictable.
const maxKeptShared = 64 << 20

// IsShared reports whether the program has been marked by Cache.MarkShared. p may be nil.
func (p *Program) IsShared() bool { return p != nil && p.shared.Load() != nil }

// Shared returns the program's mark, or the zero value. p may be nil.
func (p *Program) Shared() Shared {
	if !p.IsShared() {
		return Shared{}
	}
	return *p.shared.Load()
}

// MarkShared merges s into the mark of its script, and reports whether that is cached.
func (c *Cache) MarkShared(s Shared) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.bySHA[s.SHA]
	if e != nil {
		c.mark(e, s)
	}
	return e != nil
}

func (c *Cache) mark(e *cacheEntry, s Shared) {
	old := e.program.Shared()
	e.program.shared.Store(&Shared{e.program.Name, max(s.Stamp, old.Stamp), s.Keep || old.Keep})
	if s.Keep && e.element != nil && c.canKeep(e) {
		c.unlist(e)
	}
}

// LoadShared compiles a script from another node, and adds it with its mark unless it has been flushed.
func (c *Cache) LoadShared(body []byte, s Shared, flushed func() int64) error {
	e, err := c.newEntry(string(body))
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.Stamp <= flushed() {
		return nil
	}
	if c.bySHA[e.program.Name] == nil {
		c.insert(e, false)
	}
	c.mark(c.bySHA[e.program.Name], s)
	return nil
}

// SharedBody returns the source of a shared script. Unlike Body, it does not protect the script from eviction.
func (c *Cache) SharedBody(sha string) (string, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if e := c.bySHA[sha]; e != nil && e.program.IsShared() {
		return e.body, true
	}
	return "", false
}

// AllShared returns the marks of all shared scripts, in random order.
func (c *Cache) AllShared() (all []Shared) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, e := range c.bySHA {
		if e.program.IsShared() {
			all = append(all, e.program.Shared())
		}
	}
	return all
}

// FlushShared removes the shared scripts up to a stamp.
func (c *Cache) FlushShared(stamp int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.bySHA {
		if e.program.IsShared() && e.program.Shared().Stamp <= stamp {
			c.remove(e)
		}
	}
}

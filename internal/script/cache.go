package script

import (
	"container/list"
	"crypto/sha1"
	"encoding/hex"
	"sync"
	"sync/atomic"
)

// Limits for the scripts that only EVAL added. The count is that of Redis 7.4.
const (
	maxEvalScripts = 500
	maxEvalBytes   = 64 << 20
)

const (
	// maxTenantBytes limits a tenant's scripts from SCRIPT LOAD, and separately its evictable ones.
	maxTenantBytes = 8 << 20
	// entryBytes is about what a script takes in addition to its source and code. It counts toward that limit.
	entryBytes = 512

	errTenantScriptSize = replyError("ERR The script and its compiled code exceed the limit of 8 MB")
	errTenantCacheFull  = replyError("OOM The loaded scripts exceed the limit of 8 MB. Use SCRIPT FLUSH, or EVAL")
)

// NewTenantCache returns a cache with a tenant's limits. Its scripts run with a tenant's memory limit and version.
func NewTenantCache() *Cache { return &Cache{tenant: true} }

// limit returns the limit in bytes that applies in place of a node's.
func (c *Cache) limit(ofNode int64) int64 {
	if c.tenant {
		return maxTenantBytes
	}
	return ofNode
}

// canKeep reports whether another kept script would stay within the limit.
func (c *Cache) canKeep(e *cacheEntry) bool {
	return c.bytes.Load()-c.evictableBytes+e.bytes <= c.limit(maxKeptShared)
}

// Cache holds compiled scripts. The zero value is ready for concurrent use.
type Cache struct {
	tenant bool // constant

	mu             sync.RWMutex
	bySHA, byBody  map[string]*cacheEntry
	evictable      list.List // of *cacheEntry, next candidate first
	evictableBytes int64

	// Written under mu, read without it.
	scripts, bytes, evicted atomic.Int64
}

type cacheEntry struct {
	program *Program
	body    string
	bytes   int64
	element *list.Element // in evictable; nil if the script is kept
	used    atomic.Bool   // looked up since it was last considered for eviction
}

// CacheStats describes a Cache.
type CacheStats struct {
	Scripts int64
	Bytes   int64 // estimate for sources and bytecode
	Evicted int64 // not reset by Flush
	VMBytes int64 // estimate for the pooled Lua runtimes of the process
}

// use returns the program of an entry that may be nil.
func (e *cacheEntry) use() *Program {
	if e == nil {
		return nil
	}
	if !e.used.Load() {
		e.used.Store(true)
	}
	return e.program
}

// BySHA returns the script with the given SHA1, in either case, or nil.
func (c *Cache) BySHA(sha []byte) *Program {
	var lower [2 * sha1.Size]byte
	if len(sha) != len(lower) {
		return nil
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	if e := c.bySHA[string(sha)]; e != nil {
		return e.use()
	}
	for i, b := range sha {
		if 'A' <= b && b <= 'F' {
			b += 'a' - 'A'
		}
		lower[i] = b
	}
	return c.bySHA[string(lower[:])].use()
}

// Body returns the source of the script with the given digest, and whether it is cached.
func (c *Cache) Body(sha []byte) (string, bool) {
	p := c.BySHA(sha)
	if p == nil {
		return "", false
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	if e := c.bySHA[p.Name]; e != nil {
		return e.body, true
	}
	return "", false
}

// ByBody returns the script with the given body, or nil. It does not allocate.
func (c *Cache) ByBody(body []byte) *Program {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.byBody[string(body)].use()
}

// Load returns the script with the given body and compiles it if necessary.
// With keep, the script is never evicted. An error is a complete error reply.
func (c *Cache) Load(body []byte, keep bool) (*Program, error) {
	c.mu.RLock()
	e := c.byBody[string(body)]
	c.mu.RUnlock()
	if e == nil {
		var err error
		if e, err = c.newEntry(string(body)); err != nil {
			return nil, err
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	present := c.bySHA[e.program.Name]
	if kept := present != nil && present.element == nil; c.tenant && keep && !kept && !c.canKeep(e) {
		return nil, errTenantCacheFull
	}
	if present != nil {
		e = present
		e.use()
	} else {
		c.insert(e, keep)
	}
	if keep && e.element != nil {
		c.unlist(e)
	}
	return e.program, nil
}

func (c *Cache) newEntry(body string) (*cacheEntry, error) {
	if c.tenant && len(body) > maxTenantBytes {
		return nil, errTenantScriptSize
	}
	flags, source, err := parseScriptHeader(body)
	if err != nil {
		return nil, err
	}
	code, size, err := compileScript(source, c.tenant)
	if err != nil {
		return nil, replyError("ERR Error compiling script (new function): " + err.Error())
	}
	if c.tenant {
		if size += entryBytes; len(body)+size > maxTenantBytes {
			return nil, errTenantScriptSize
		}
	}
	program := &Program{Name: sha1Hex(body), Flags: flags, code: code}
	return &cacheEntry{program: program, body: body, bytes: int64(len(body) + size)}, nil
}

func (c *Cache) insert(e *cacheEntry, keep bool) {
	if c.bySHA == nil {
		c.bySHA, c.byBody = map[string]*cacheEntry{}, map[string]*cacheEntry{}
	}
	c.bySHA[e.program.Name], c.byBody[e.body] = e, e
	c.scripts.Add(1)
	c.bytes.Add(e.bytes)
	e.element = nil             // set if e was flushed while Load held no lock
	e.program.shared.Store(nil) // likewise
	if !keep {
		c.makeRoom(e.bytes)
		e.element = c.evictable.PushBack(e)
		c.evictableBytes += e.bytes
	}
}

// makeRoom evicts with the second-chance algorithm, which approximates LRU
// without an exclusive lock in lookups.
func (c *Cache) makeRoom(bytes int64) {
	for c.evictable.Len() >= maxEvalScripts || c.evictable.Len() > 0 && c.evictableBytes+bytes > c.limit(maxEvalBytes) {
		e := c.evictable.Front().Value.(*cacheEntry)
		if e.used.Swap(false) {
			c.evictable.MoveToBack(e.element)
			continue
		}
		c.remove(e)
		c.evicted.Add(1)
	}
}

func (c *Cache) remove(e *cacheEntry) {
	if e.element != nil {
		c.unlist(e)
	}
	delete(c.bySHA, e.program.Name)
	delete(c.byBody, e.body)
	c.scripts.Add(-1)
	c.bytes.Add(-e.bytes)
}

func (c *Cache) unlist(e *cacheEntry) {
	c.evictable.Remove(e.element)
	c.evictableBytes -= e.bytes
	e.element = nil
}

// Flush removes all scripts. Programs that were returned earlier stay usable.
func (c *Cache) Flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bySHA, c.byBody = nil, nil
	c.evictable.Init()
	c.evictableBytes = 0
	c.scripts.Store(0)
	c.bytes.Store(0)
}

// Stats returns the current statistics. It takes no lock.
func (c *Cache) Stats() CacheStats {
	return CacheStats{Scripts: c.scripts.Load(), Bytes: c.bytes.Load(), Evicted: c.evicted.Load(), VMBytes: vmCount.Load() * idleVMSize}
}

func sha1Hex(s string) string {
	sum := sha1.Sum([]byte(s))
	return hex.EncodeToString(sum[:])
}

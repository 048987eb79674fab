package store

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/tenant"
	"clusternode/rdb"
	"clusternode/slots"
)

// tenantFunctions has a tenant's compiled libraries. A node compiles them when a command needs them, so they delay
// neither its start nor the shared state, and take no Lua memory on the nodes that the tenant does not use.
type tenantFunctions struct {
	lock    slots.Slot // see FunctionLock
	changes tenant.Budget

	loading sync.Mutex
	loaded  atomic.Pointer[loadedFunctions] // replaced under loading
}

type loadedFunctions struct {
	payload  string
	registry *script.Registry
}

var nothingLoaded = &loadedFunctions{registry: noFunctions}

func (t *Tenant) loaded() *loadedFunctions { return cmp.Or(t.functions.loaded.Load(), nothingLoaded) }

// Functions returns the libraries as of the last LoadFunctions.
func (t *Tenant) Functions() *script.Registry { return t.loaded().registry }

// FunctionsStale reports whether LoadFunctions has work to do.
func (t *Tenant) FunctionsStale() bool {
	loaded := t.loaded()
	return loaded.payload != t.owner.Libraries() || slices.ContainsFunc(loaded.registry.Libraries(), script.StoredLibrary.Discarded)
}

// ReadsFunctions reports whether LoadFunctions must precede a command.
func (t *Tenant) ReadsFunctions(spec *core.Spec) bool {
	switch spec.FullName() {
	case "fcall", "fcall_ro", "function|list", "function|dump":
		return true
	case "function|stats": // it must not wait for a worker that the running function has
		return !t.RunsLong()
	}
	return false
}

// LoadFunctions compiles the libraries that have changed. It must not run on an event loop or with a lock of the keyspace.
func (t *Tenant) LoadFunctions() {
	t.functions.loading.Lock()
	defer t.functions.loading.Unlock()
	if !t.FunctionsStale() {
		return
	}
	next := &loadedFunctions{payload: t.owner.Libraries(), registry: noFunctions}
	for _, code := range LibrariesIn(next.payload) {
		l, err := t.compile(code)
		if err != nil { // as in LoadStored, the code is kept
			l = script.StoredLibrary{Name: script.LibraryName(code), Code: code}
		}
		next.registry = next.registry.With(l)
	}
	t.functions.loaded.Store(next)
}

// refreshFunctions frees deleted and replaced libraries, which would be charged until the tenant's next FCALL on this
// node. It compiles their successors, because a command that has passed FunctionsStale must find one of the versions.
func (ts *Tenants) refreshFunctions(stopping <-chan struct{}) {
	for t := range ts.all {
		select {
		case <-stopping:
			return
		default:
		}
		if t.loaded().payload != "" && t.FunctionsStale() {
			t.LoadFunctions()
		}
	}
}

// LibrariesIn returns the code in a result of tenant.Tenant.Libraries.
func LibrariesIn(payload string) [][]byte {
	sources, _ := rdb.ReadFunctions([]byte(payload), true) // only "" fails, because the shared state has a checksum
	return sources
}

// compile returns the loaded library with that code, which keeps its variables, or else a new one.
func (t *Tenant) compile(code []byte) (script.StoredLibrary, error) {
	for _, l := range t.Functions().Libraries() {
		if l.Loaded != nil && !l.Discarded() && bytes.Equal(l.Code, code) {
			return l, nil
		}
	}
	l, err := script.LoadTenantLibrary(code, t.Functions)
	if err != nil {
		return script.StoredLibrary{}, err
	}
	return script.StoredLibrary{Name: l.Name, Code: l.Code, Loaded: l}, nil
}

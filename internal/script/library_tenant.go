package script

import (
	"fmt"
	"sync/atomic"

	"clusternode/internal/script/lua"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// These limits apply to all libraries of a tenant together.
const (
	// tenantLoadPolls bounds their top-level code to about 16 million instructions. Unlike a timeout, it gives the
	// same result on every node, however busy.
	tenantLoadPolls = 2048
	// tenantLoadedLimit bounds their compiled code and data after loading, and tenantRetainedLimit between calls.
	tenantLoadedLimit   = 8 << 20
	tenantRetainedLimit = 16 << 20
	// tenantListLimit bounds the names and descriptions of their functions, with functionOverhead for each.
	tenantListLimit  = 1 << 20
	functionOverhead = 128
)

const (
	errLoadWork  = replyError("ERR FUNCTION LOAD timeout: the top-level code of the tenant's libraries runs for too long")
	errDiscarded = replyError("TRYAGAIN The library has exceeded its memory limit, and is being loaded again")
	errNoRoom    = replyError("ERR The function has run, but the node is short of memory, and this tenant would exceed its share. The variables of its library were reset")
)

var (
	errListLimit     = fmt.Errorf("OOM The names and descriptions of a tenant's functions are limited to %d MiB. Register fewer functions", tenantListLimit>>20)
	errLoadedLimit   = fmt.Errorf("OOM A tenant's libraries can use at most %d MiB of Lua memory after loading. Keep large data in keys", tenantLoadedLimit>>20)
	errRetainedLimit = fmt.Errorf("ERR The function has run, but a tenant's libraries can keep at most %d MiB between calls. The variables of its library were reset", tenantRetainedLimit>>20)
)

var (
	tenantLoadGlobals     = lua.Record(apiNames(newLoadAPI(tenant.Version))...).Freeze(strict)
	tenantFunctionGlobals = newGlobals(lua.Record(functionFields(tenant.Version)...).Freeze(nil))
)

// tenantLibrary is what a library uses of its tenant's limits.
type tenantLibrary struct {
	// Constant after loading.
	all                           func() *Registry
	polls, loadedBytes, listBytes int

	retained  atomic.Int64 // the Lua memory after the last call
	discarded atomic.Bool
}

// LoadTenantLibrary is LoadLibrary within the limits of a tenant. all returns the tenant's current libraries. No two
// functions of a tenant may run concurrently, even if they are in different libraries.
func LoadTenantLibrary(code []byte, all func() *Registry) (*Library, error) {
	t := &tenantLibrary{all: all}
	l, err := loadLibrary(code, tenantLoadHost{library: t}, t)
	if err != nil {
		return nil, err
	}
	t.loadedBytes = int(l.VMBytes())
	t.retained.Store(l.VMBytes())
	l.memory.Limit = tenantMemoryLimit
	l.memory.Reset()
	return l, nil
}

// CheckTenantLimits returns an error reply if libraries from LoadTenantLibrary exceed a limit together.
func CheckTenantLimits(libraries []StoredLibrary) error {
	var polls, loadedBytes, listBytes int
	for _, l := range libraries {
		if l.Loaded != nil {
			polls += l.Loaded.tenant.polls
			loadedBytes += l.Loaded.tenant.loadedBytes
			listBytes += l.Loaded.tenant.listBytes
		}
	}
	switch {
	case polls > tenantLoadPolls:
		return errLoadWork
	case loadedBytes > tenantLoadedLimit:
		return errLoadedLimit
	case listBytes > tenantListLimit:
		return errListLimit
	}
	return nil
}

// TenantBytes estimates the memory of a tenant's library between calls. It may be called while a function runs.
func (l StoredLibrary) TenantBytes() int64 {
	if l.Loaded == nil {
		return int64(len(l.Code))
	}
	return int64(len(l.Code)+l.Loaded.tenant.listBytes) + l.Loaded.tenant.retained.Load()
}

// Discarded reports whether a tenant's library has kept too much data, and must be loaded again.
func (l StoredLibrary) Discarded() bool {
	return l.Loaded != nil && l.Loaded.tenant != nil && l.Loaded.tenant.discarded.Load()
}

func (t *tenantLibrary) countFunction(p *Program) error {
	t.listBytes += functionOverhead + len(p.Name)
	if p.Description != nil {
		t.listBytes += len(*p.Description)
	}
	if t.listBytes > tenantListLimit {
		return errListLimit
	}
	return nil
}

type tenantLoadHost struct {
	loadHost
	library *tenantLibrary
}

// Poll allows more than CheckTenantLimits, so that an accepted library also loads on a release that counts differently.
func (h tenantLoadHost) Poll() error {
	h.library.polls++
	if h.library.polls > 2*tenantLoadPolls {
		return errLoadWork
	}
	return nil
}

func (c functionCode) runForTenant(name string, h Host, keys, args [][]byte, w *resp.Writer) {
	t := c.library.tenant
	if t.discarded.Load() {
		w.Error(errDiscarded.Error())
		return
	}
	mark := len(w.Buf)
	v := c.library.takeVM(h, tenantFunctionGlobals)
	c.call(v, name, keys, args, w)
	if err := t.retain(v); err != nil {
		c.library.memory.Roots = nil
		t.retained.Store(0)
		t.discarded.Store(true)
		w.Buf = w.Buf[:mark]
		w.Error(err.Error())
	}
	v.release()
}

// retain returns an error reply if the data that the library keeps after a call exceeds the tenant's limit, or its share
// of the node's memory.
func (t *tenantLibrary) retain(v *vm) error {
	others := 0
	for _, l := range t.all().Libraries() {
		if l.Loaded != nil && l.Loaded.tenant != t {
			others += int(l.Loaded.tenant.retained.Load())
		}
	}
	room := tenantRetainedLimit - others
	before := int(t.retained.Load())
	var usage int
	v.host = &measuringHost{Host: v.host}
	failure := v.rt.Run(func(L *lua.State) {
		usage = L.Usage()
		if usage > min(room, before+before/4) { // the estimate includes the call's garbage
			usage = L.Measure()
		}
	})
	if failure != nil || usage > room {
		return errRetainedLimit
	}
	// A small call runs without a reservation, but many of them add up.
	hasGrown := (others+usage)/tenant.SmallWork > (others+before)/tenant.SmallWork
	if hasGrown && v.rt.Reserver != nil && v.rt.Reserver.ReserveMemory(usage-before) != nil {
		return errNoRoom
	}
	t.retained.Store(int64(usage))
	return nil
}

// measuringHost lets a long measurement leave its event loop, but does not end it at the script's time limit.
type measuringHost struct {
	Host
	aborted bool
}

func (h *measuringHost) Poll() error {
	h.aborted = h.aborted || h.Host.Poll() != nil
	return nil
}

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

	retained  int // guarded like the calls of the tenant's functions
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
	t.retained = t.loadedBytes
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
	if !t.mayRetain(v) {
		c.library.memory.Roots = nil
		t.retained = 0
		t.discarded.Store(true)
		w.Buf = w.Buf[:mark]
		w.Error(errRetainedLimit.Error())
	}
	v.release()
}

// mayRetain reports whether the data that the library keeps after a call fits beside that of the tenant's others.
func (t *tenantLibrary) mayRetain(v *vm) bool {
	room := tenantRetainedLimit
	for _, l := range t.all().Libraries() {
		if l.Loaded != nil && l.Loaded.tenant != t {
			room -= l.Loaded.tenant.retained
		}
	}
	v.host = &measuringHost{Host: v.host}
	failure := v.rt.Run(func(L *lua.State) {
		usage := L.Usage()
		if usage > min(room, t.retained+t.retained/4) { // the estimate includes the call's garbage
			usage = L.Measure()
		}
		t.retained = usage
	})
	return failure == nil && t.retained <= room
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

package sharing

import (
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/catalog"
	"clusternode/resp"
)

// Every node syncs each change of a tenant's libraries, so a tenant gets 20 changes or 1 MB per second on a node.
const libraryChangeCost, libraryByteCost = 50 * time.Millisecond, time.Microsecond

const errTenantRemoved = errtext.Wording("ERR The tenant has been removed")

// tenantFunctions changes the function libraries of tenants.
type tenantFunctions struct {
	*tenants
	scripts *store.Tenants
	// committing is held during a commit, so that many of them cannot delay the revocation of a user; capacity 1.
	committing chan struct{}
}

// AddTenantFunctions adds the tenants' variants of FUNCTION to the command table, which must not be in use yet. Call it
// after AddTenants.
func (s *Service) AddTenantFunctions(scripts *store.Tenants) {
	f := &tenantFunctions{tenants: s.tenants, scripts: scripts, committing: make(chan struct{}, 1)}
	s.tenants.functions = f
	variantOf := func(name string) *core.Spec {
		spec := f.env.Table.Original("function|" + name)
		spec.UnblockForTenants()
		return spec.For(&core.Client{Flags: core.ClientTenant})
	}
	for _, name := range []string{"load", "delete", "flush", "restore"} {
		variant := variantOf(name)
		variant.Lock = core.LockKeys
		variant.Blocks = true
		variant.Handler = f.handle
	}
	for _, name := range []string{"list", "dump"} {
		variantOf(name).Cost = func(*core.Ctx) int64 { return int64(10 * time.Millisecond) } // for the largest libraries
	}
}

// handle is a tenant's FUNCTION LOAD, DELETE, FLUSH or RESTORE.
func (f *tenantFunctions) handle(x *core.Ctx) {
	if !MayWait(x) {
		x.W.Error(resp.ErrNotInMulti)
		return
	}
	if delay := f.scripts.Of(x.C).ChargeChange(0); delay > 0 {
		f.service.sleep(delay)
	}
	c, err := store.ParseTenantChange(x)
	if err == nil {
		err = f.change(f.env.Tenants.Find(x.C.Tenant()), c)
	}
	switch {
	case err != nil:
		x.W.Error(err.Error())
	case x.Spec.Name == "load":
		x.W.BulkString(script.LibraryName(c.Sources[0]))
	default:
		x.W.OK()
	}
}

// change runs the tenant's code before the commit, for which other changes wait. It starts again if the libraries have
// changed meanwhile.
func (f *tenantFunctions) change(owner *tenant.Tenant, c store.TenantChange) error {
	if owner == nil {
		return errTenantRemoved
	}
	scripts := f.scripts.For(owner)
	for end := time.Now().Add(patience); time.Now().Before(end); {
		began := time.Now()
		base, next, refusal := scripts.Plan(c)
		scripts.ChargeChange(4 * time.Since(began)) // at most a quarter of a CPU
		if refusal != nil {
			next = base // the commit only confirms that the refusal is not outdated
		}
		if next != base && next != "" && f.service.Shared().State.Len(sharedstate.TenantLibraries) == 0 {
			if err := f.checkSupport(); err != nil {
				return err
			}
		}
		swapped, err := f.swap(owner.Definition(), base, next)
		if err != nil {
			return err
		}
		if swapped && next != base {
			scripts.ChargeChange(libraryChangeCost + time.Duration(len(next))*libraryByteCost)
		}
		if swapped {
			return refusal
		}
	}
	return &timeoutError{waitsFor: "other changes of the tenant's libraries to end"}
}

func (f *tenantFunctions) checkSupport() error {
	lacking, err := f.service.membersWithout(cluster.CapTenantFunctions)
	if lacking != "" {
		return errtext.Phrase("ERR A tenant's functions need a release that supports them on every node. Upgrade, start or remove: %s", lacking)
	}
	return err
}

// swap replaces a tenant's libraries if they are still base. In both cases, this node has the latest ones afterwards.
func (f *tenantFunctions) swap(d *tenant.Definition, base, next string) (swapped bool, err error) {
	select {
	case f.committing <- struct{}{}:
	case <-time.After(patience):
		return false, &timeoutError{waitsFor: "earlier changes of function libraries"}
	}
	end := time.Now().Add(patience)
	version, err := f.service.commit(end, func(state *sharedstate.State) ([]sharedstate.Change, error) {
		_, exists := f.read(state).Find(func(o *tenant.Definition) bool { return o.ID == d.ID && o.Number == d.Number })
		if !exists {
			return nil, errTenantRemoved
		}
		swapped = catalog.Libraries(state, d.Number) == base
		if !swapped || next == base {
			return nil, nil
		}
		return []sharedstate.Change{catalog.StoreLibraries(d.Number, next)}, catalog.CheckLibrariesFit(state, d.Number, next)
	})
	<-f.committing
	if err != nil {
		return false, err
	}
	return swapped, f.service.awaitApplied(end, version)
}

// named returns a tenant, or replies with an error and returns nil.
func (f *tenantFunctions) named(w *resp.Writer, name string) *tenant.Tenant {
	all := f.env.Tenants.All()
	at := slices.IndexFunc(all, func(t *tenant.Tenant) bool { return t.Definition().Name == name })
	if at < 0 {
		w.Error("ERR No such tenant " + quote(name))
		return nil
	}
	return all[at]
}

// handleGet is CLUSTER TENANT GETFUNCTIONS.
func (f *tenantFunctions) handleGet(w *resp.Writer, name string) {
	if owner := f.named(w, name); owner != nil {
		w.Strings(texts(store.LibrariesIn(owner.Libraries())))
	}
}

// handleSet is CLUSTER TENANT SETFUNCTIONS.
func (f *tenantFunctions) handleSet(w *resp.Writer, name string, sources [][]byte) {
	owner := f.named(w, name)
	if owner == nil {
		return
	}
	if err := f.change(owner, store.TenantChange{Change: store.Change{Sources: sources, Flush: true}}); err != nil {
		w.Error(err.Error())
		return
	}
	w.OK()
}

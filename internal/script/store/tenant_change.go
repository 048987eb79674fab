package store

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/rdb"
)

// The limits of a tenant's libraries together.
const (
	maxTenantLibraries = 128
	maxTenantCode      = 1 << 20
)

var errTenantCode = fmt.Errorf("OOM A tenant can have at most %d function libraries with %d MiB of code in total. Delete a library first",
	maxTenantLibraries, maxTenantCode>>20)

// TenantChange is a tenant's FUNCTION LOAD, DELETE, FLUSH or RESTORE.
type TenantChange struct {
	Change
	deleted *string
}

// ParseTenantChange reads the command of x. An error is a complete error reply.
func ParseTenantChange(x *core.Ctx) (c TenantChange, err error) {
	const framing = 4 << 10 // more than a payload needs besides the code
	switch x.Spec.Name {
	case "delete":
		c.deleted = new(string(x.Args[2]))
	case "load":
		c.Change, err = parseLoad(x.Args)
	case "flush":
		c.Change, err = parseFlush(x.Args)
	case "restore":
		if len(x.Args[2]) > maxTenantCode+framing || rdb.FunctionsExceed(x.Args[2], maxTenantCode) {
			return c, errTenantCode
		}
		c.Change, err = parseRestore(x)
	}
	return c, err
}

// Plan returns the payload of the tenant's libraries on this node, and the payload after a change. It changes nothing,
// and may wait like LoadFunctions. An error is a complete error reply, and holds for base.
func (t *Tenant) Plan(c TenantChange) (base, next string, err error) {
	from := &loadedFunctions{payload: t.owner.Libraries(), registry: noFunctions}
	if !c.Flush {
		t.LoadFunctions()
		from = t.loaded()
	}
	r, err := t.changed(from.registry, c)
	if err != nil || len(r.Libraries()) == 0 {
		return from.payload, "", err
	}
	// The order is fixed, so that loading the same code again is no change.
	sources := r.Code()
	slices.SortFunc(sources, bytes.Compare)
	return from.payload, string(rdb.AppendFunctions(nil, sources, rdb.Options{Compress: true})), nil
}

func (t *Tenant) changed(base *script.Registry, c TenantChange) (*script.Registry, error) {
	if c.deleted != nil {
		if !base.Has(*c.deleted) {
			return nil, ErrNotFound
		}
		return base.Without(*c.deleted), nil
	}
	if exceedsTenantCode(c.Sources) {
		return nil, errTenantCode
	}
	if c.load && !c.Replace {
		if err := c.exists(base); err != nil {
			return nil, err
		}
	}
	var added []script.StoredLibrary
	for _, code := range c.Sources {
		l, err := t.compile(code)
		if err != nil {
			return nil, err
		}
		added = append(added, l)
		if err := script.CheckTenantLimits(added); err != nil {
			return nil, err
		}
	}
	if err := base.Conflict(added, c.Replace); err != nil {
		return nil, err
	}
	next := base.With(added...)
	if exceedsTenantCode(next.Code()) {
		return nil, errTenantCode
	}
	return next, script.CheckTenantLimits(next.Libraries())
}

func exceedsTenantCode(sources [][]byte) bool {
	size := 0
	for _, code := range sources {
		size += len(code)
	}
	return len(sources) > maxTenantLibraries || size > maxTenantCode
}

var processStart = time.Now()

// ChargeChange adds to the cost of the tenant's changes on this node, and returns how long its next change must wait.
func (t *Tenant) ChargeChange(cost time.Duration) time.Duration {
	const burst = 10 * time.Second
	now := int64(time.Since(processStart))
	return time.Duration(t.functions.changes.Spend(int64(cost), now)-now) - burst
}

package datasync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/slots"
)

var errSourceHasTenants = errors.New("the source has tenants, which are copied one at a time. Run sync with --tenant NAME for each, " +
	"and with --tenant " + topology.NoTenant + " for the other databases. To copy all at once, use backup and restore")

// tenancy is what a Syncer knows about the tenants of both sides.
type tenancy struct {
	from, to topology.TenantRef // zero for the databases that belong to no tenant
	onTarget bool               // the target has tenants
	onSource bool               // so has the source

	mu      sync.Mutex
	evicted map[string]int64 // the target tenant's counter at the last look, by run ID
}

// oneTenant reports whether a side is a tenant.
func (t *tenancy) oneTenant() bool { return t.from.Number != 0 || t.to.Number != 0 }

// chooseDatabases finds the tenants that the options name, and completes the layout.
func (y *Syncer) chooseDatabases(source, target *topology.View) error {
	sourceTenants, err := source.TenantRefs()
	if err != nil {
		return y.o.ExplainSource(err)
	}
	targetTenants, err := target.TenantRefs()
	if err != nil {
		return err
	}
	t, layout := &y.target.tenants, &y.target.accepts.Layout
	t.onTarget, t.evicted = len(targetTenants) > 0, map[string]int64{}
	t.onSource = len(sourceTenants) > 0
	if t.from, err = y.o.Scope.Source(sourceTenants, y.source.standalone); err != nil {
		return err
	}
	if t.to, err = y.o.Scope.Target(targetTenants, y.target.standalone); err != nil {
		return err
	}
	layout.from, layout.to = t.from.Number, t.to.Number
	layout.listed, layout.skipsTenants = len(y.o.Databases) > 0, !y.o.Scope.Whole()
	switch {
	case len(sourceTenants) == 0:
	case !layout.listed && !layout.skipsTenants:
		return errSourceHasTenants
	case y.o.Cutover && layout.from != 0:
		return topology.Usagef("--cutover would pause all tenants of the source. Run sync without it, stop the tenant's clients, interrupt sync, and verify the result with compare")
	case y.o.Cutover:
		y.warn("The cutover also pauses the writes of the source's tenants.")
	}
	layout.Databases, err = y.o.Databases.Between(layout.from, layout.to)
	return err
}

// holdersOf leaves out the nodes that cannot have keys of a tenant.
func holdersOf(t slots.Tenant, nodes []syncNode) []syncNode {
	return slices.DeleteFunc(nodes, func(n syncNode) bool { return t.Pinned() && !n.Slots.Has(t.Slot()) })
}

// omission returns an error for a database that is not copied, unless the user has chosen that.
func (l *Layout) omission(db int64) error {
	ofTenant := slots.TenantOf(int(db)) != 0
	switch {
	case l.listed:
	case ofTenant && !l.skipsTenants:
		return errSourceHasTenants
	case !ofTenant && l.from == 0 && l.to != 0 && db >= slots.TenantDatabases:
		return topology.BeyondTenant(int(db))
	}
	return nil
}

// checkTenantMemory only warns, because the estimate is rough. An eviction or a refused write ends the sync.
func (y *Syncer) checkTenantMemory(sources, targets []syncNode) error {
	to := y.target.tenants.to
	if to.Number == 0 {
		return nil
	}
	var need int64
	for _, n := range sources {
		need += n.dataSize() + n.compressionSaving() // A tenant's limit counts plain sizes.
	}
	usage, err := topology.ReadTenantInfo(targets[0].Conn)
	if limit := usage[to.ID].MaxMemory; limit > 0 && need > limit {
		y.report.Warning(fmt.Sprintf("The source has about %s, but the maxmemory of tenant %s is %s. The sync fails if the data does not fit.", units.FormatSize(need), to.Name, units.FormatSize(limit)))
	}
	return err
}

// requireNoEvictions fails if a node has evicted keys of the target tenant since the last call for that node.
// The final call also fails if the node is about to.
func (t *tenancy) requireNoEvictions(c *client.Conn, runID string, final bool) error {
	if t.to.Number == 0 {
		return nil
	}
	usage, err := topology.ReadTenantInfo(c)
	if err != nil {
		return retryable(err)
	}
	now, exists := usage[t.to.ID]
	t.mu.Lock()
	defer t.mu.Unlock()
	before, seen := t.evicted[runID]
	if exists {
		t.evicted[runID] = now.Evicted
	}
	switch {
	case !exists && !seen:
		return Transient(fmt.Errorf("target node %s does not know tenant %s", c.Addr, t.to.Name))
	case !exists:
		return fmt.Errorf("tenant %s was removed from the target", t.to.Name)
	case seen && now.Evicted > before:
		return fmt.Errorf("target node %s has evicted %s of tenant %s: raise the maxmemory of the tenant, or that of the node",
			c.Addr, errtext.Count(int(now.Evicted-before), "key"), t.to.Name)
	case final && now.Evicting:
		return fmt.Errorf("tenant %s is above its maxmemory and will evict keys: raise that limit", t.to.Name)
	}
	return nil
}

// checkEvictions fails if the target is a tenant and has lost keys.
func (t *syncTarget) checkEvictions(ctx context.Context, targets []primary, final bool) error {
	for _, p := range targets {
		if t.tenants.to.Number == 0 || !t.accepts.Layout.overlaps(&p, slots.Full()) {
			continue
		}
		var verdict error
		err := t.each(ctx, []string{p.addr}, func(c *client.Conn) error {
			verdict = t.tenants.requireNoEvictions(c, p.runID, final)
			return verdict
		})
		if err != nil {
			return cmp.Or(verdict, retryable(err))
		}
	}
	return nil
}

// requireSourceTenant keeps the removal of the source tenant from deleting its copy too.
func (sh *syncShard) requireSourceTenant(ctx context.Context) error {
	from := sh.y.target.tenants.from
	if from.Number == 0 {
		return nil
	}
	var usage map[string]topology.TenantInfo
	err := sh.y.source.each(ctx, []string{sh.engine.Status().Source}, func(c *client.Conn) (err error) {
		usage, err = topology.ReadTenantInfo(c)
		return err
	})
	if err == nil && usage[from.ID].TenantRef != from {
		return errSourceTenantRemoved(from)
	}
	return retryable(err)
}

func errSourceTenantRemoved(t topology.TenantRef) error {
	return fmt.Errorf("tenant %s was removed from the source, and the target keeps what was copied", t.Name)
}

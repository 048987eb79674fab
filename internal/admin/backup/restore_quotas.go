package backup

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/tenant"
)

// tenantOnNode identifies a tenant's counters, which start again with each process.
type tenantOnNode struct{ tenantID, nodeID, runID string }

// usageOn returns what the targets use of a primary.
func (r *tenantRestore) usageOn(n *topology.Node) (all []topology.TenantInfo, err error) {
	if len(r.targets) == 0 {
		return nil, nil
	}
	usage, err := topology.ReadTenantInfo(n.Conn)
	if err != nil {
		return nil, err
	}
	for _, t := range r.targets {
		u, known := usage[t.ID]
		if r.found.planned[t.Number] {
			at := slices.IndexFunc(r.missing, func(d tenant.Definition) bool { return d.ID == t.ID })
			u = topology.TenantInfo{TenantRef: t, MaxMemory: r.missing[at].MaxMemory}
		} else if !known {
			return nil, fmt.Errorf("%s does not know tenant %s", n.Addr, t.Name)
		}
		all = append(all, u)
	}
	return all, nil
}

// observe adds the evictions since its last call.
func (r *tenantRestore) observe() error {
	r.overfull = ""
	r.excess = 0
	for _, n := range r.target.view.Primaries() {
		usage, err := r.usageOn(n)
		if err != nil {
			return err
		}
		for _, u := range usage {
			at := tenantOnNode{u.ID, n.ID, n.Conn.RunID}
			before, seen := r.counters[at]
			if more := topology.CounterGrowth(before, u.Evicted); seen && more > 0 {
				r.evicted[u.Name] += more
			}
			r.counters[at] = u.Evicted
			limit := u.LimitOn(n)
			willEvict := u.Evicts && limit > 0 && u.UsedMemory > limit
			if willEvict && r.found.hasKeysFor(u.Number) {
				r.overfull = u.Name
				r.excess += u.UsedMemory - limit
			}
		}
	}
	return nil
}

// requireRoom fails if the next write of a tenant would evict keys.
func (r *tenantRestore) requireRoom() error {
	if r.overfull == "" {
		return nil
	}
	return fmt.Errorf("tenant %s is above its maxmemory and will evict keys: raise that limit", r.overfull)
}

func (r *tenantRestore) memoryAdvice() string {
	const advice = "Raise maxmemory on the primaries, or delete other keys. --dry-run estimates the memory that the restore needs"
	if len(r.targets) == 0 {
		return advice
	}
	return advice + ". A tenant may be at its own limit: see `cluster tenant HOST:PORT list`, and raise it with `set NAME --maxmemory`"
}

// explain adds the likely cause to the error of a write.
func (r *tenantRestore) explain(err error) error {
	switch {
	case isOutOfMemory(err):
		return fmt.Errorf("%w\n%s", err, r.memoryAdvice())
	case strings.Contains(err.Error(), "SELECT "):
		if unknown := r.observe(); unknown != nil {
			return fmt.Errorf("%w\nA tenant may have been removed: %w", err, unknown)
		}
	}
	return err
}

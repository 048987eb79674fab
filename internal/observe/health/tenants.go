package health

import (
	"fmt"
	"strings"
)

// Tenants describes the tenants on one node. The zero value has none.
type Tenants struct {
	Promised    int64    // the part of their memory limits that falls on the node's shard
	Full        []string // those that are near their limit on this primary, and have nothing to evict
	OverShare   []string // those that were refused or disconnected in the last minute
	Unprotected bool     // there are tenants, and the default user needs no password
	Unknown     []int    // the numbers under which the node has keys without knowing a tenant

	LibrariesFull bool // the function libraries of all tenants are near their limit in the shared state
}

// NearLimit reports whether memory deserves a warning.
func NearLimit(memory, limit int64) bool { return limit > 0 && memory > limit/100*nearLimitPercent }

func (t *Tenants) judge(l *findings, maxMemory int64) {
	if t.Unprotected {
		l.add(TenantsUnprotected, "CONFIG SET requirepass PASSWORD", "lets anybody read and change the keys of all tenants, because its default user has no password. "+
			"Put the cluster's password into its configuration, and run:")
	}
	if maxMemory > 0 && t.Promised > maxMemory {
		l.add(TenantsOvercommitted, "CONFIG SET maxmemory BYTES", "has a maxmemory of %d bytes, but the limits of its shard's tenants add up to %d, so one tenant can make the writes "+
			"of another fail. Lower their limits, move tenants to another shard, or raise the node's limit:", maxMemory, t.Promised)
	}
	if len(t.Full) > 0 {
		l.add(TenantFull, "CLUSTER TENANT SET "+t.Full[0]+" maxmemory BYTES", "has tenants that use over %d%% of their memory limit and have nothing to evict: %s. "+
			"At the limit, their writes fail with OOM. Delete keys, or raise the limit:", nearLimitPercent, firstFew(t.Full))
	}
	if t.LibrariesFull {
		l.add(TenantFunctionsFull, "CLUSTER TENANT GETFUNCTIONS NAME", "has used over %d%% of the cluster's space for the function libraries of tenants. "+
			"At the limit, FUNCTION LOAD fails with OOM. Have tenants delete the libraries that they do not need. To see them, run:", nearLimitPercent)
	}
	if len(t.OverShare) > 0 {
		l.add(TenantOverShare, "INFO tenants", "was short of memory or connections in the last minute, and refused or disconnected clients of: %s. "+
			"Raise its maxmemory or maxclients, or use smaller requests and fewer connections. To see what each tenant uses, run:", firstFew(t.OverShare))
	}
	if len(t.Unknown) > 0 {
		l.add(TenantUnknown, fmt.Sprint("CLUSTER TENANT ADD NAME ADOPT ", t.Unknown[0]), "keeps keys under numbers that belong to no tenant: %s. "+
			"The shared state has gone back, or the data is from another cluster. To use or remove the keys, first give them to a new tenant:", firstFew(t.Unknown))
	}
}

func firstFew[T any](list []T) string {
	const most = 5
	var words []string
	for _, item := range list[:min(len(list), most)] {
		words = append(words, fmt.Sprint(item))
	}
	if len(list) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(words, ", "), len(list)-most)
	}
	return strings.Join(words, ", ")
}

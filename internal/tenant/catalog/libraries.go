package catalog

import (
	"fmt"
	"strconv"

	"clusternode/internal/sharedstate"
	"clusternode/slots"
)

// The function libraries of a tenant are one entry, which is named by its number. The value is a compressed payload
// of FUNCTION DUMP. A tenant without libraries has no entry.

// The libraries of all tenants must leave room for the other entries. Beyond librariesForAny, the space is reserved for
// tenants that store at most smallLibraries, so that a few large ones cannot take all of it.
const (
	maxLibraries    = 12 << 20
	librariesForAny = 8 << 20
	smallLibraries  = 32 << 10
)

// Libraries returns the payload with a tenant's libraries, or "".
func Libraries(state *sharedstate.State, number slots.Tenant) string {
	payload, _ := state.Get(sharedstate.TenantLibraries, strconv.Itoa(int(number)))
	return payload
}

// StoreLibraries returns the change that saves a tenant's libraries, or deletes them if the payload is "".
func StoreLibraries(number slots.Tenant, payload string) sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.TenantLibraries, Name: strconv.Itoa(int(number)), Value: payload, Delete: payload == ""}
}

// LibrariesUsage returns the bytes that the libraries of all tenants take, and those beyond which large ones are refused.
func LibrariesUsage(state *sharedstate.State) (used, limit int64) {
	for _, payload := range state.All(sharedstate.TenantLibraries) {
		used += int64(len(payload))
	}
	return used, librariesForAny
}

// CheckLibrariesFit returns an error reply if the state has no room for a tenant's new payload.
func CheckLibrariesFit(state *sharedstate.State, number slots.Tenant, payload string) error {
	used, limit := LibrariesUsage(state)
	if len(payload) <= smallLibraries {
		limit = maxLibraries
	}
	growth := int64(len(payload) - len(Libraries(state, number)))
	if growth > 0 && used+growth > limit {
		return fmt.Errorf("OOM The cluster's %d MiB for function libraries are used up. Delete a library, or ask the administrator", limit>>20)
	}
	return nil
}

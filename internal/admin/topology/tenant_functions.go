package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/script"
)

// lacksTenantFunctions reports whether an error comes from a release whose tenants have no functions.
func lacksTenantFunctions(err error) bool {
	return strings.HasPrefix(client.ErrorReply(err), "ERR unknown subcommand")
}

// LibrariesOf returns the function libraries of a tenant, or those of the node for the zero TenantRef.
func (n *Node) LibrariesOf(t TenantRef) (LibrarySet, error) {
	if t.Number == 0 {
		return n.Libraries()
	}
	list, err := n.Conn.Do("CLUSTER", "TENANT", "GETFUNCTIONS", t.Name)
	if err != nil && !lacksTenantFunctions(err) {
		return nil, fmt.Errorf("cannot read the function libraries of tenant %s: %w", t.Name, err)
	}
	return NewLibrarySet(client.ElementTexts(list)), nil
}

// NewLibrarySet names libraries by their code. Of several versions, the first counts.
func NewLibrarySet(codes []string) LibrarySet {
	set := LibrarySet{}
	for _, code := range slices.Backward(codes) {
		set[script.LibraryName([]byte(code))] = code
	}
	return set
}

// SetLibrariesOf replaces all function libraries of a tenant atomically, in the whole cluster.
func (n *Node) SetLibrariesOf(t TenantRef, set LibrarySet) error {
	command := append([]string{"CLUSTER", "TENANT", "SETFUNCTIONS", t.Name}, slices.Sorted(maps.Values(set))...)
	_, err := n.Conn.Do(command...)
	switch {
	case lacksTenantFunctions(err):
		return fmt.Errorf("tenants cannot use functions in the target's release. Upgrade it, or add --no-functions: %w", err)
	case err != nil:
		return fmt.Errorf("cannot load the function libraries of tenant %s: %w", t.Name, err)
	}
	return nil
}

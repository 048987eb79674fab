package datasync

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// syncFunctions gives every primary of the target the source's function libraries. Replaying FUNCTION commands would
// not be exact, because each shard of the source sends its own. If the shards disagree, as they do while a library is
// being deployed, the target stays as it is; that is an error only for the final call.
func (y *Syncer) syncFunctions(final bool) (err error) {
	// The changes of a tenant's libraries are in no replication stream.
	pollDue := (y.target.tenants.from.Number != 0 || y.from.Method == Scan) && time.Since(y.funcsReadAt) > indexPollInterval
	if y.o.NoFunctions || !y.staleFuncs.Swap(false) && !final && !pollDue {
		return nil
	}
	y.funcsReadAt = time.Now()
	defer func() {
		if err != nil {
			y.staleFuncs.Store(true)
		}
	}()
	wanted, conflict, err := y.sourceLibraries()
	switch {
	case err != nil:
		return err
	case conflict != nil && final:
		return conflict
	case conflict != nil:
		return nil // The change that resolves it is in a replication stream.
	case y.target.tenants.to.Number != 0:
		return y.onPrimary(y.target.side, func(c *client.Conn) error { return y.setTenantLibraries(c, wanted) })
	}
	targets, err := y.target.primaries(y.ctx)
	if err != nil {
		return err
	}
	err = y.target.each(y.ctx, primaryAddrs(targets), func(c *client.Conn) error { return y.setLibraries(c, wanted) })
	if err == nil {
		y.copiedFuncs = wanted
	}
	return retryable(err)
}

// sourceLibraries returns the libraries that any shard of the source has. conflict says why they cannot be copied.
func (y *Syncer) sourceLibraries() (all topology.LibrarySet, conflict, err error) {
	if y.o.NoFunctions {
		return nil, nil, nil
	}
	if from := y.target.tenants.from; from.Number != 0 {
		err = y.onPrimary(y.source, func(c *client.Conn) (err error) {
			all, err = (&topology.Node{Conn: c}).LibrariesOf(from)
			return err
		})
		if strings.HasPrefix(client.ErrorReply(err), "ERR No such tenant") {
			err = errSourceTenantRemoved(from)
		}
		return all, nil, err
	}
	sources, err := y.source.primaries(y.ctx)
	if err != nil {
		return nil, nil, err
	}
	sources = slices.DeleteFunc(sources, func(p primary) bool { return p.slots.Empty() })
	var mu sync.Mutex
	all = topology.LibrarySet{}
	err = y.source.each(y.ctx, primaryAddrs(sources), func(c *client.Conn) error {
		set, err := (&topology.Node{Conn: c}).LibrariesIfAny()
		mu.Lock()
		defer mu.Unlock()
		for name, code := range set {
			if other, ok := all[name]; ok && other != code {
				conflict = fmt.Errorf("function library %q differs between the source's primaries: run FUNCTION LOAD REPLACE on each of them", name)
			}
			all[name] = code
		}
		return err
	})
	return all, conflict, retryable(err)
}

// replaces reports whether a library of the target must go. With a database map, the target keeps those that the
// source lacks, because they may belong to its other databases.
func (y *Syncer) replaces(wanted topology.LibrarySet, name, code string) bool {
	layout := &y.target.accepts.Layout
	wholeTarget := len(layout.Databases) == 0 || layout.to != 0 && !layout.listed
	deletedOnSource := layout.from != 0 && y.copiedFuncs[name] == code
	return !y.o.NoFunctions && wanted[name] != code && (wanted[name] != "" || wholeTarget || deletedOnSource)
}

func (y *Syncer) setTenantLibraries(c *client.Conn, wanted topology.LibrarySet) error {
	n := &topology.Node{Conn: c}
	existing, err := n.LibrariesOf(y.target.tenants.to)
	if err != nil {
		return err
	}
	next := maps.Clone(existing)
	maps.DeleteFunc(next, func(name, code string) bool { return y.replaces(wanted, name, code) })
	maps.Copy(next, wanted)
	if maps.Equal(next, existing) {
		return nil
	}
	return n.SetLibrariesOf(y.target.tenants.to, next)
}

// setLibraries deletes before it loads, because a function may have moved to another library.
func (y *Syncer) setLibraries(c *client.Conn, wanted topology.LibrarySet) error {
	existing, err := (&topology.Node{Conn: c}).Libraries()
	if err != nil {
		return err
	}
	for name, code := range existing {
		if y.replaces(wanted, name, code) {
			// If the target shares its libraries, the call for another primary may have deleted it.
			if _, err := c.Do("FUNCTION", "DELETE", name); err != nil && client.ErrorReply(err) != "ERR Library not found" {
				return fmt.Errorf("cannot delete function library %q on the target: %w", name, err)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if existing[name] != wanted[name] {
			if _, err := c.Do("FUNCTION", "LOAD", "REPLACE", wanted[name]); err != nil {
				return fmt.Errorf("cannot load function library %q on the target: %w", name, err)
			}
		}
	}
	return nil
}

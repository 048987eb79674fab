package backup

import (
	"fmt"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/script"
	"clusternode/rdb"
	"clusternode/slots"
)

// partialAdvice comes first in a refusal, because --replace would revert the newer data of the whole cluster.
const partialAdvice = "Use --missing-only to keep what the cluster has and add only the keys that it lacks. " +
	"That also brings back deleted keys, so limit it to the lost slots with --slots RANGES."

// keyConflict fails if the cluster has one of the keys.
func (s *restoreRun) keyConflict(v *topology.View, dumps []dump, found *surveyed) error {
	var owners [slots.Count]*topology.Node // only those that have keys
	occupied := false
	for _, n := range v.Primaries() {
		has, err := mayHaveKeys(n)
		if err != nil {
			return err
		}
		if has {
			occupied = true
			for slot := range n.Slots.All() {
				owners[slot] = n
			}
		}
	}
	if !occupied {
		return nil
	}
	s.Note("Checking for existing keys ...")
	type place struct {
		n  *topology.Node
		db int
	}
	pending, total := map[place][]string{}, 0
	var examples []string
	check := func(at place) error {
		return at.n.InDatabase(at.db, func() error {
			existing, err := at.n.ExistingKeys(pending[at])
			delete(pending, at)
			if total += len(existing); len(examples) < client.AtOnce {
				examples = append(examples, existing...)
			}
			return err
		})
	}
	for _, d := range dumps {
		err := s.read(d, false, func(_ *rdb.FileReader, it rdb.Item) error {
			db, wanted := found.wants(&d, it)
			at := place{owners[found.pinning.Of(db, it.Name)], db}
			if at.n == nil || !wanted || found.isPlanned(db) {
				return nil
			}
			if pending[at] = append(pending[at], string(it.Name)); len(pending[at]) < client.AtOnce {
				return nil
			}
			return check(at)
		})
		if err != nil {
			return err
		}
	}
	for at := range pending {
		if err := check(at); err != nil {
			return err
		}
	}
	if total > 0 {
		return conflictError{fmt.Errorf("the cluster already has %s of the files (BUSYKEY): %s. %s Use --replace to overwrite existing keys",
			errtext.Count(total, "key"), SomeOf(examples), partialAdvice)}
	}
	return nil
}

func mayHaveKeys(n *topology.Node) (bool, error) {
	if n.Standalone() {
		info, err := n.Conn.Text("INFO", "keyspace")
		n.ReadInfo(info)
		return n.Keys > 0, err
	}
	err := n.Refresh()
	return n.Keys > 0 || n.Synchronous, err // Without INFO, the keys of a synchronous shard are not counted.
}

// libraryConflict finds a library that a primary has with different code. Of several versions, the first counts.
func libraryConflict(v *topology.View, codes []string) error {
	if len(codes) == 0 {
		return nil
	}
	existing, err := v.Libraries()
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for _, code := range codes {
		name := script.LibraryName([]byte(code))
		for _, n := range v.Primaries() {
			if old, ok := existing[n][name]; ok && old != code && !seen[name] {
				return conflictError{fmt.Errorf("%s: function library %q already exists with different code. %s Use --replace to overwrite libraries and keys", n.Addr, name, partialAdvice)}
			}
		}
		seen[name] = true
	}
	return nil
}

package reshard

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// A key-by-key migration follows the Redis Cluster specification:
//
//	target: SETSLOT IMPORTING       it now serves the clients that send ASKING
//	source: SETSLOT MIGRATING       it redirects clients with ASK for the keys that it lacks
//	source: MIGRATE, until the slot is empty
//	target, source, all other primaries: SETSLOT NODE
//
// Exactly one node serves each key at any time, so the migration may stop at any step, and fix completes it. Each step
// is taken for a group of slots, because a node saves nodes.conf only once for the commands of one pipeline.

// keyByKeyGroupSize is the number of slots that are open at the same time.
const keyByKeyGroupSize = 64

// migrateKeyByKey migrates one group of slots, if both nodes allow that method.
func (m *Mover) migrateKeyByKey(from, to *topology.Node, group []slots.Slot) error {
	if err := checkNotPinned(from, group); err != nil {
		return err
	}
	if err := cmp.Or(checkKeyByKey(from), checkKeyByKey(to)); err != nil {
		return err
	}
	return m.migrateGroup(from, to, group)
}

// CompleteSlot completes the key-by-key migration of an open slot. The nodes may have settings that would forbid a new
// one.
func (m *Mover) CompleteSlot(from, to *topology.Node, slot slots.Slot) error {
	group := []slots.Slot{slot}
	if err := checkNotPinned(from, group); err != nil {
		return err
	}
	return m.migrateGroup(from, to, group)
}

// migrateGroup opens the slots, moves their keys and assigns them to the target. If a key cannot be moved, its slot
// stays open. The slots before it are assigned, and those after it stay on the source.
func (m *Mover) migrateGroup(from, to *topology.Node, group []slots.Slot) error {
	if err := m.openSlots(from, to, group); err != nil {
		return err
	}
	for i, slot := range group {
		if err := m.MoveKeys(from, to, slot); err != nil {
			err = fmt.Errorf("slot %d from %s to %s: %w\nThe slot remains open, and clients are still served. "+
				"Resolve the error, then complete the migration:%s",
				slot, from.Addr, to.Addr, err, m.View.Command("fix"))
			return errors.Join(err, closeSlots(group[i+1:], from, to), m.assignSlots(from, to, group[:i]))
		}
	}
	return m.assignSlots(from, to, group)
}

// openSlots marks slots as importing on the target and as migrating on the source. If a node refuses because of its
// settings, no key has moved, so the slots are closed again.
func (m *Mover) openSlots(from, to *topology.Node, group []slots.Slot) error {
	err := m.setImporting(from, to, group)
	if RefusedForArchive(err) {
		return errors.Join(needsAtomicMigration(to, "archive-url"), closeSlots(group, to))
	}
	if err != nil {
		return err
	}
	_, err = from.Conn.All(SetSlots(group, "MIGRATING", to.ID)...)
	switch reply := client.ErrorReply(err); {
	case RefusedForArchive(err):
		return errors.Join(needsAtomicMigration(from, "archive-url"), closeSlots(group, from, to))
	case strings.Contains(reply, "has fewer databases"), strings.Contains(reply, "cluster-pinned-from"):
		return errors.Join(err, closeSlots(group, to))
	}
	return err
}

// closeSlots ends the migrating or importing state of slots whose keys have not been moved.
func closeSlots(group []slots.Slot, nodes ...*topology.Node) (failed error) {
	for _, n := range nodes {
		_, err := n.Conn.All(SetSlots(group, "STABLE")...)
		failed = errors.Join(failed, err)
	}
	return failed
}

// RefusedForArchive reports whether a node has refused to open a slot because it has archive-url.
func RefusedForArchive(err error) bool {
	return strings.Contains(client.ErrorReply(err), "key by key while archive-url is set")
}

// checkNotPinned returns an error if one of the slots holds a pinned database.
func checkNotPinned(from *topology.Node, group []slots.Slot) error {
	if at := slices.IndexFunc(group, from.HoldsPinned); at >= 0 {
		return fmt.Errorf("slot %d holds a pinned database and can only migrate atomically: "+
			"all nodes need the same cluster-pinned-from, and masterauth if they require a password", group[at])
	}
	return nil
}

// checkKeyByKey returns an error if a node would answer SETSLOT MIGRATING with an atomic migration.
func checkKeyByKey(n *topology.Node) error {
	if n.Setting("archive-url") != "" {
		return needsAtomicMigration(n, "archive-url")
	}
	return nil
}

func needsAtomicMigration(n *topology.Node, directive string) error {
	return fmt.Errorf("%s has %s, so its slots can only migrate atomically: do not use --key-by-key, "+
		"and set masterauth on all nodes if they require a password", n.Addr, directive)
}

// setImporting marks slots as importing. A target that has just given them away refuses until it has deleted their old
// keys, which waits for a heartbeat. With a long cluster-node-timeout, that takes longer than the node itself waits.
func (m *Mover) setImporting(from, to *topology.Node, group []slots.Slot) (err error) {
	stale := m.Access.Await(topology.SettleLimit, func() error {
		_, err = to.Conn.All(SetSlots(group, "IMPORTING", from.ID)...)
		if strings.HasPrefix(client.ErrorReply(err), "ERR Keys that this hash slot had here before") {
			return err
		}
		return nil
	})
	return cmp.Or(stale, err)
}

// assignSlots makes the target the owner of empty slots. The target is told first, so that the slots have an owner if
// this process ends meanwhile. Errors of the other primaries are ignored: gossip tells them too, and the command only
// saves their clients a redirection.
func (m *Mover) assignSlots(from, to *topology.Node, group []slots.Slot) error {
	commands := SetSlots(group, "NODE", to.ID)
	if _, err := to.Conn.All(commands...); err != nil {
		return err
	}
	// A primary that loses its last slot becomes a replica of the target, and then refuses SETSLOT.
	_, err := from.Conn.All(commands...)
	if err != nil && !strings.Contains(err.Error(), "SETSLOT only with masters") {
		return err
	}
	m.movedSlots += len(group)
	_ = m.View.Each(m.View.Primaries(), func(n *topology.Node) error {
		if n == from || n == to {
			return nil
		}
		_, err := n.Conn.Exchange(client.Timeout, commands)
		return err
	})
	return nil
}

// SetSlots returns one CLUSTER SETSLOT command for each slot. args follow the slot number.
func SetSlots(group []slots.Slot, args ...string) [][]string {
	var out [][]string
	for _, slot := range group {
		out = append(out, append([]string{"CLUSTER", "SETSLOT", strconv.Itoa(int(slot))}, args...))
	}
	return out
}

// MoveKeys moves the keys of an open slot in all databases.
func (m *Mover) MoveKeys(from, to *topology.Node, slot slots.Slot) error {
	if err := m.moveDatabaseKeys(from, to, slot, 0); err != nil {
		return err
	}
	// Writes that began before the slot was opened have finished now, so no database gets new keys of it.
	dbs, err := from.UsedDatabases()
	if err != nil {
		return err
	}
	for _, db := range dbs[1:] {
		if slots.TenantOf(db).Pinned() { // Its slot does not migrate key by key.
			continue
		}
		if err := from.InDatabase(db, func() error { return m.moveDatabaseKeys(from, to, slot, db) }); err != nil {
			return fmt.Errorf("database %d: %w", db, err)
		}
	}
	return nil
}

// moveDatabaseKeys moves the keys of a slot in db, which the source has selected. Each MIGRATE is pipelined with the
// request for the next keys, which saves a round trip.
func (m *Mover) moveDatabaseKeys(from, to *topology.Node, slot slots.Slot, db int) error {
	migrate := Migrate{Login: m.Access.Who, DB: db, Timeout: m.Timeout, Replace: m.Replace}
	next := []string{"CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(slot)), strconv.Itoa(m.Pipeline)}
	replies, err := from.Conn.All(next)
	for err == nil && len(replies[len(replies)-1].Elems) > 0 {
		keys := replies[len(replies)-1].Elems
		replies, err = from.Conn.Exchange(ReplyTimeout(m.Timeout), [][]string{migrate.args(from, to, keys), next})
		if err != nil {
			return err
		}
		if m.OnBusyKey != nil && strings.Contains(replies[0].Str, "BUSYKEY") {
			if err := to.InDatabase(db, func() error { return m.OnBusyKey(migrate, from, to, slot) }); err != nil {
				return err
			}
			replies, err = from.Conn.All(next)
			continue
		}
		for _, v := range replies {
			if v.IsError() {
				return migrateFailed(v.Str)
			}
		}
		m.countKeys(len(keys), fmt.Sprintf("%s to %s, slot %d", from.Addr, to.Addr, slot))
	}
	return err
}

package reshard

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// In an atomic slot migration (CLUSTER MIGRATESLOTS), the nodes transfer the keys themselves, and the slots change
// their owner in one step. Clients get no ASK redirections.

const (
	// atomicGroupSize is the number of slots per migration. Each migration pauses writes briefly, so they are large.
	atomicGroupSize = 1024
	// pollInterval is the time between two CLUSTER GETSLOTMIGRATIONS.
	pollInterval = 20 * time.Millisecond
	// AtomicAttempts is how often an atomic migration is started before it counts as failed. A failed attempt changes
	// nothing, and a busy node may miss the short time in which the ownership is transferred.
	AtomicAttempts = 5
)

// errNotListed is in the chain of the error for a node whose CLUSTER GETSLOTMIGRATIONS has no export.
var errNotListed = errors.New("does not list the migration that it started")

// supportsAtomicMigration reports whether a node has CLUSTER MIGRATESLOTS.
func supportsAtomicMigration(n *topology.Node) (bool, error) {
	replies, err := n.Conn.Exchange(client.Timeout, [][]string{{"COMMAND", "INFO", "cluster|migrateslots"}})
	if err != nil {
		return false, err
	}
	found := replies[0].Elems // An error reply has no elements.
	return len(found) == 1 && !found[0].Null && len(found[0].Elems) > 0, nil
}

// abortedError means that a migration has failed or was cancelled. The source still owns the slots.
type abortedError struct{ message string }

func (e abortedError) Error() string { return e.message }

// migrateAtomically migrates one group of slots, with retries. An interrupt cancels a migration that is still running.
func (m *Mover) migrateAtomically(from, to *topology.Node, group []slots.Slot) error {
	var set slots.Set
	for _, s := range group {
		set.Add(s)
	}
	counts, err := from.KeysBySlot(&set)
	if err != nil {
		return err
	}
	command := []string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}
	for r := range set.Ranges() {
		command = append(command, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	command = append(command, "NODE", to.ID)
	for try := 1; ; try++ {
		err := m.retryUntilTargetIsSynchronous(to, func() error {
			return m.retryUntilStandbysReplicate(func() error { return m.startAndWait(from, command, group[0]) })
		})
		var failed abortedError
		switch {
		case err == nil:
			m.movedSlots += len(group)
			keys := 0
			for _, n := range counts {
				keys += n
			}
			m.countKeys(keys, fmt.Sprintf("%s to %s", from.Addr, to.Addr))
			return nil
		case !errors.As(err, &failed):
			return err
		case strings.Contains(failed.message, "NOAUTH"):
			// The source has no masterauth. MIGRATE works without it, because it carries this tool's password.
			if err := to.CheckTarget(true); err != nil {
				return err
			}
			for part := range slices.Chunk(group, keyByKeyGroupSize) {
				if err := m.migrateKeyByKey(from, to, part); err != nil {
					return err
				}
			}
			return nil
		case strings.Contains(failed.message, "NOPERM"), strings.Contains(failed.message, "WRONGPASS"):
			return fmt.Errorf("%s cannot migrate slots to %s: %w\n"+
				"Atomic slot migration authenticates with the source's masteruser and masterauth. "+
				"Correct them or that user's permissions on the target (see docs/security/acl.md), "+
				"or use --key-by-key", from.Addr, to.Addr, err)
		case strings.Contains(failed.message, "maxmemory"): // A retry would only fill the target again.
			return fmt.Errorf("%s reached maxmemory while importing %s from %s, "+
				"which keeps the keys (%s moved before). "+
				"Raise maxmemory on the target or, if its maxmemory-policy evicts, "+
				"use --key-by-key to let it evict keys",
				to.Addr, errtext.Count(len(group), "slot"), from.Addr, errtext.Count(m.movedSlots, "slot"))
		case try == AtomicAttempts || !m.Access.Backoff(try):
			return fmt.Errorf("failed to migrate %s from %s to %s: %w",
				errtext.Count(len(group), "slot"), from.Addr, to.Addr, err)
		}
	}
}

// retryUntilTargetIsSynchronous repeats a migration while it is refused because the target is still starting
// synchronous replication, or the source has not heard of that.
func (m *Mover) retryUntilTargetIsSynchronous(to *topology.Node, migrate func() error) error {
	const waits = 8 // about 5 seconds
	for refusals := 1; ; refusals++ {
		err := migrate()
		refused := err != nil && strings.Contains(err.Error(), "but the target does not yet")
		tooEarly := refused && to.WantsSync()
		if !tooEarly || refusals > waits || !m.Access.Backoff(refusals) {
			return err
		}
	}
}

// retryUntilStandbysReplicate repeats a migration for up to m.Timeout while it is refused because a standby of either
// shard is unavailable.
func (m *Mover) retryUntilStandbysReplicate(migrate func() error) error {
	began, told := time.Now(), ""
	for refusals := 1; ; refusals++ {
		err := migrate()
		waitsFor, advice := m.View.StandbyWait(err)
		if waitsFor == "" {
			return err
		}
		text := strings.TrimSpace(waitsFor + ". " + advice)
		if text != told && time.Since(began) > time.Second {
			told = text
			m.Note("Waiting for %s", text)
		}
		if time.Since(began) > m.Timeout || !m.Access.Backoff(refusals) {
			return errors.New("the migration has stopped, and no slot is left open. It was waiting for " + text)
		}
	}
}

// startAndWait sends CLUSTER MIGRATESLOTS and polls until the migration has ended. If the reply is lost, the slot first
// shows whether the command has run.
func (m *Mover) startAndWait(from *topology.Node, migrateSlots []string, first slots.Slot) error {
	started := func() (bool, error) { return hasStartedExport(from, first) }
	if err := from.Conn.Ensure(migrateSlots, started); err != nil {
		return err
	}
	for cancelled := false; ; time.Sleep(pollInterval) {
		state, text, err := lastExport(from)
		if err != nil {
			return err
		}
		switch state {
		case "success":
			return nil
		case "failed", "cancelled":
			return abortedError{text}
		}
		if m.Access.Ctx.Err() != nil && !cancelled {
			cancelled = true
			cancel := [][]string{{"CLUSTER", "CANCELSLOTMIGRATIONS"}}
			if _, err := from.Conn.Exchange(client.Timeout, cancel); err != nil {
				return err
			}
		}
	}
}

// hasStartedExport reports whether the node is migrating a slot atomically, or has given it away.
func hasStartedExport(n *topology.Node, slot slots.Slot) (bool, error) {
	state, _, err := lastExport(n)
	switch {
	case errors.Is(err, errNotListed):
		return false, nil
	case err != nil:
		return false, err
	case state != "success" && state != "failed" && state != "cancelled":
		return true, nil
	}
	if err := n.Refresh(); err != nil {
		return false, err
	}
	return !n.Slots.Has(slot), nil
}

// lastExport returns the state and the message of the latest atomic migration from a node.
func lastExport(n *topology.Node) (state, text string, err error) {
	replies, err := n.Conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "GETSLOTMIGRATIONS"}})
	if err != nil {
		return "", "", err
	}
	if strings.HasPrefix(replies[0].Str, "LOADING") {
		// The node has given away its last slot, and is loading the data of the new owner as its replica.
		return "", "", nil
	}
	at := slices.IndexFunc(replies[0].Elems, func(v resp.Value) bool {
		return client.FieldOf(v, "operation") == "EXPORT"
	})
	if at < 0 {
		return "", "", fmt.Errorf("CLUSTER GETSLOTMIGRATIONS: %s %w", n.Addr, errNotListed)
	}
	last := replies[0].Elems[at]
	return client.FieldOf(last, "state"), client.FieldOf(last, "message"), nil
}

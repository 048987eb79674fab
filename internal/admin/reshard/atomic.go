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

// errNotListed is in the chain of the error for a node whose CLUSTER GETSLOTMIGRATIONS lacks an export.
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
			own := export{from, to.ID, group[0]}
			return m.retryUntilStandbysReplicate(func() error { return m.startAndWait(own, command) })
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

// export identifies an atomic migration among those of its source. Only one at a time can have a slot.
type export struct {
	from   *topology.Node
	target string     // a node ID
	first  slots.Slot // the first slot of the group
}

// exportStatus is what CLUSTER GETSLOTMIGRATIONS says about an export.
type exportStatus struct {
	state, message string
	othersRun      bool // the source has further exports that have not ended
}

func hasEnded(state string) bool {
	return state == "success" || state == "failed" || state == "cancelled"
}

// startAndWait sends CLUSTER MIGRATESLOTS and polls until the migration has ended. If the reply is lost, the slot first
// shows whether the command has run.
func (m *Mover) startAndWait(e export, migrateSlots []string) error {
	if err := e.from.Conn.Ensure(migrateSlots, e.hasStarted); err != nil {
		return err
	}
	for cancelled, told := false, false; ; time.Sleep(pollInterval) {
		status, err := e.status()
		switch {
		case err != nil:
			return err
		case status.state == "success":
			return nil
		case hasEnded(status.state):
			return abortedError{status.message}
		}
		if m.Access.Ctx.Err() != nil && status.othersRun && !told {
			told = true
			m.Note("Waiting for this batch, because a cancellation would also end another one from %s", e.from.Addr)
		}
		if m.Access.Ctx.Err() != nil && !cancelled && !status.othersRun { // the command cancels all exports
			cancelled = true
			cancel := [][]string{{"CLUSTER", "CANCELSLOTMIGRATIONS"}}
			if _, err := e.from.Conn.Exchange(client.Timeout, cancel); err != nil {
				return err
			}
		}
	}
}

// hasStarted reports whether the source is migrating the slots, or has given them away.
func (e export) hasStarted() (bool, error) {
	status, err := e.status()
	switch {
	case errors.Is(err, errNotListed):
		return false, nil
	case err != nil:
		return false, err
	case !hasEnded(status.state):
		return true, nil
	}
	if err := e.from.Refresh(); err != nil {
		return false, err
	}
	return status.state == "success" && !e.from.Slots.Has(e.first), nil
}

// status describes the latest export of the first slot to the target.
func (e export) status() (status exportStatus, err error) {
	replies, err := e.from.Conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "GETSLOTMIGRATIONS"}})
	if err != nil || strings.HasPrefix(replies[0].Str, "LOADING") {
		// A node that has given away its last slot loads the data of the new owner, as its replica.
		return status, err
	}
	found := false
	for _, entry := range replies[0].Elems { // the newest first
		fields := client.FieldTexts(entry)
		switch {
		case fields["operation"] != "EXPORT":
		case !found && fields["target_node"] == e.target && listsSlot(fields["slot_ranges"], e.first):
			found, status.state, status.message = true, fields["state"], fields["message"]
		case !hasEnded(fields["state"]):
			status.othersRun = true
		}
	}
	if !found {
		return status, fmt.Errorf("CLUSTER GETSLOTMIGRATIONS: %s %w", e.from.Addr, errNotListed)
	}
	return status, nil
}

// listsSlot reports whether a slot is in ranges such as "0-5 7-7".
func listsSlot(ranges string, slot slots.Slot) bool {
	return slices.ContainsFunc(strings.Fields(ranges), func(text string) bool {
		var r slots.Range
		_, err := fmt.Sscanf(text, "%d-%d", &r.First, &r.Last)
		return err == nil && r.First <= slot && slot <= r.Last
	})
}

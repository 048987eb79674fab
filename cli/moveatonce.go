package cli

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

// Nodes that know CLUSTER MIGRATESLOTS move slots by themselves, in one step: no client is sent from one side to the other for single keys.

const (
	// groupAtOnce is how many slots go in one step: enough that the moment in which their writes wait matters little.
	groupAtOnce = 1024
	lookEvery   = 20 * time.Millisecond
	// triesAtOnce is how often a move is begun before it counts as failed. One that fails leaves all as it was, and busy nodes may miss
	// the moment in which the slots change hands.
	triesAtOnce = 5
)

// knowsAtOnce reports whether a node can move slots in one step.
func knowsAtOnce(n *topology.Node) (bool, error) {
	replies, err := n.Conn.Exchange(client.Timeout, [][]string{{"COMMAND", "INFO", "cluster|migrateslots"}})
	if err != nil {
		return false, err
	}
	found := replies[0].Elems // an error has none
	return len(found) == 1 && !found[0].Null && len(found[0].Elems) > 0, nil
}

// errNotMoved is a move that has failed; the source still has the slots.
type errNotMoved struct{ why string }

func (e errNotMoved) Error() string { return e.why }

// atOnce moves some slots in one step. An interrupt takes back what is not done.
func (m *mover) atOnce(from, to *topology.Node, group []slots.Slot) error {
	var set slots.Set
	for _, s := range group {
		set.Add(s)
	}
	counts, err := from.KeysBySlot(&set)
	if err != nil {
		return err
	}
	words := []string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}
	for r := range set.Ranges() {
		words = append(words, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	words = append(words, "NODE", to.ID)
	for try := 1; ; try++ {
		err := m.whenSynchronous(to, func() error {
			return whenStandbysFollow(m.v, &m.s.Access, m.s.o.timeout, func() error { return m.once(from, words, group[0]) })
		})
		var failed errNotMoved
		switch {
		case err == nil:
			m.moved += len(group)
			keys := 0
			for _, n := range counts {
				keys += n
			}
			m.progress.add(keys, fmt.Sprintf("%s to %s", from.Addr, to.Addr))
			return nil
		case !errors.As(err, &failed):
			return err
		case strings.Contains(failed.why, "NOAUTH"): // the nodes have no masterauth, and this program knows the password
			if err := to.CheckTarget(true); err != nil {
				return err
			}
			return m.groups(from, to, group)
		case strings.Contains(failed.why, "NOPERM"), strings.Contains(failed.why, "WRONGPASS"):
			return fmt.Errorf("%s cannot migrate slots to %s: %w\nAtomic slot migration authenticates with the source's masteruser and masterauth. "+
				"Correct them or that user's permissions on the target (see docs/security/acl.md), or use --key-by-key", from.Addr, to.Addr, err)
		case strings.Contains(failed.why, "maxmemory"): // a retry would only fill the target again
			return fmt.Errorf("%s reached maxmemory while importing %s from %s, which keeps the keys (%s moved before). "+
				"Raise maxmemory on the target or, if its maxmemory-policy evicts, use --key-by-key to let it evict keys",
				to.Addr, errtext.Count(len(group), "slot"), from.Addr, errtext.Count(m.moved, "slot"))
		case try == triesAtOnce || !m.s.Backoff(try):
			return fmt.Errorf("failed to migrate %s from %s to %s: %w", errtext.Count(len(group), "slot"), from.Addr, to.Addr, err)
		}
	}
}

// whenSynchronous repeats a move while it is refused because the target is still starting synchronous replication, or the
// source has not heard of that.
func (m *mover) whenSynchronous(to *topology.Node, move func() error) error {
	const waits = 8 // about 5 seconds
	for refusals := 1; ; refusals++ {
		err := move()
		early := err != nil && strings.Contains(err.Error(), "but the target does not yet") && to.Setting("cluster-durability") == "sync"
		if !early || refusals > waits || !m.s.Backoff(refusals) {
			return err
		}
	}
}

// whenStandbysFollow repeats a move for up to limit while it is refused because a standby of either shard is away.
func whenStandbysFollow(v *topology.View, a *topology.Access, limit time.Duration, move func() error) error {
	began, told := time.Now(), ""
	for refusals := 1; ; refusals++ {
		err := move()
		waitsFor, advice := v.StandbyWait(err)
		if waitsFor == "" {
			return err
		}
		text := strings.TrimSpace(waitsFor + ". " + advice)
		if text != told && time.Since(began) > time.Second {
			told = text
			a.Note("Waiting for %s", text)
		}
		if time.Since(began) > limit || !a.Backoff(refusals) {
			return errors.New("the migration has stopped, and no slot is left open. It was waiting for " + text)
		}
	}
}

// once begins a move and waits for its end.
func (m *mover) once(from *topology.Node, migrateSlots []string, first slots.Slot) error {
	if err := from.Conn.Ensure(migrateSlots, func() (bool, error) { return exportsOf(from, first) }); err != nil {
		return err
	}
	for cancelled := false; ; time.Sleep(lookEvery) {
		state, text, err := lastMove(from)
		if err != nil {
			return err
		}
		switch state {
		case "success":
			return nil
		case "failed", "cancelled":
			return errNotMoved{text}
		}
		if m.s.Ctx.Err() != nil && !cancelled {
			cancelled = true
			if _, err := from.Conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "CANCELSLOTMIGRATIONS"}}); err != nil {
				return err
			}
		}
	}
}

// exportsOf reports whether the node is migrating a slot atomically, or has given it away.
func exportsOf(n *topology.Node, slot slots.Slot) (bool, error) {
	state, _, err := lastMove(n)
	switch {
	case errors.Is(err, errNoMove):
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

var errNoMove = errors.New("does not list the migration that it started")

// groups moves slots key by key.
func (m *mover) groups(from, to *topology.Node, all []slots.Slot) error {
	for group := range slices.Chunk(all, groupSize) {
		if err := m.group(from, to, group); err != nil {
			return err
		}
	}
	return nil
}

// lastMove is how far the last move is that a node has begun.
func lastMove(n *topology.Node) (state, text string, err error) {
	replies, err := n.Conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "GETSLOTMIGRATIONS"}})
	if err != nil {
		return "", "", err
	}
	if strings.HasPrefix(replies[0].Str, "LOADING") {
		return "", "", nil // it has no slots any more, and gets the data of who has them now
	}
	at := slices.IndexFunc(replies[0].Elems, func(v resp.Value) bool { return client.FieldOf(v, "operation") == "EXPORT" })
	if at < 0 {
		return "", "", fmt.Errorf("CLUSTER GETSLOTMIGRATIONS: %s %w", n.Addr, errNoMove)
	}
	last := replies[0].Elems[at]
	return client.FieldOf(last, "state"), client.FieldOf(last, "message"), nil
}

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/migration"
	"clusternode/resp"
	"clusternode/slots"
)

// mover moves slots with their keys: at once if both nodes can (moveatonce.go), else as the specification of Redis Cluster has it:
//
//	target: SETSLOT IMPORTING       from now on it answers who comes with ASKING
//	source: SETSLOT MIGRATING       it sends clients there for keys that it has not
//	source: MIGRATE, again and again, until the slot is empty
//	target, source, all others: SETSLOT NODE
//
// At every moment each key is served by exactly one of both, so it may stop anywhere; fix finishes what it has left. Each step is taken for a
// group of slots at once: a node writes its nodes.conf to the disk after each command, but only once for commands that come together.
type mover struct {
	s        *session
	v        *topology.View
	progress *progress
	moved    int  // slots
	merge    bool // keys that are on both sides are compared, not refused
	db       int  // whose keys are being moved
}

// groupSize is how many slots are open at the same time.
const groupSize = 64

// moveResult is what reshard and rebalance print as JSON.
type moveResult struct {
	Moves []moveReport `json:"moves"`
	Slots int          `json:"slots_moved"`
	Keys  int          `json:"keys_moved"`
}

type moveReport struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Slots string `json:"slots"`
	Count int    `json:"slot_count"`
	Keys  int    `json:"keys"`
}

// announce prints a plan with the number of keys that it moves.
func (s *session) announce(nodes []*topology.Node, moves []migration.Move) (result moveResult, keys int, err error) {
	result.Moves = []moveReport{}
	var rows [][]string
	for i := range moves {
		m := &moves[i]
		if err := nodes[m.To].CheckTarget(s.o.keyByKey); err != nil {
			return result, 0, err
		}
		counts, err := nodes[m.From].KeysBySlot(&m.Slots)
		if err != nil {
			return result, 0, err
		}
		r := moveReport{From: nodes[m.From].Addr, To: nodes[m.To].Addr, Slots: m.Slots.String(), Count: m.Slots.Len()}
		for _, c := range counts {
			r.Keys += c
		}
		keys += r.Keys
		result.Moves = append(result.Moves, r)
		from, to := nodes[m.From], nodes[m.To]
		rows = append(rows, []string{from.Names.Brief(from.ID, r.From), to.Names.Brief(to.ID, r.To), strconv.Itoa(r.Count), strconv.Itoa(r.Keys), topology.Abridged(r.Slots)})
	}
	s.out.table("FROM TO SLOTS KEYS RANGES", rows)
	return result, keys, nil
}

// carryOut moves slots as planned. An interrupt ends it after the group of slots that is under way, or takes that back (moveatonce.go).
func (s *session) carryOut(v *topology.View, nodes []*topology.Node, moves []migration.Move, result *moveResult, keys int) error {
	m := &mover{s: s, v: v, progress: newProgress(s.out, keys)}
	err := m.all(nodes, moves)
	m.progress.end()
	result.Slots, result.Keys = m.moved, m.progress.done
	if err == nil {
		err = v.Settle(&s.Access)
	}
	if err != nil {
		return err
	}
	s.out.okf("Migrated %s with %s.", errtext.Count(m.moved, "slot"), errtext.Count(m.progress.done, "key"))
	return nil
}

func (m *mover) all(nodes []*topology.Node, moves []migration.Move) error {
	for i := range moves {
		from, to := nodes[moves[i].From], nodes[moves[i].To]
		gives, err := knowsAtOnce(from)
		if err != nil {
			return err
		}
		takes, err := knowsAtOnce(to)
		if err != nil {
			return err
		}
		size, move, list := groupSize, m.group, slices.Collect(moves[i].Slots.All())
		if gives && takes && !m.s.o.keyByKey {
			size, move = groupAtOnce, m.atOnce
		} else if gives && takes && slices.ContainsFunc(list, from.HoldsPinned) {
			pinned := slices.DeleteFunc(slices.Clone(list), func(s slots.Slot) bool { return !from.HoldsPinned(s) })
			m.s.out.sayf("Migrating %s with pinned databases atomically.", errtext.Count(len(pinned), "slot"))
			if err := m.atOnce(from, to, pinned); err != nil {
				return err
			}
			list = slices.DeleteFunc(list, from.HoldsPinned)
		}
		for group := range slices.Chunk(list, size) {
			if m.s.Ctx.Err() != nil {
				return fmt.Errorf("interrupted after %s; no slot is left open", errtext.Count(m.moved, "slot"))
			}
			if err := move(from, to, group); err != nil {
				return err
			}
		}
	}
	return nil
}

// group moves some slots. If a key cannot be moved its slot stays open, those before it are finished and those behind it stay where they are.
func (m *mover) group(from, to *topology.Node, group []slots.Slot) error {
	if at := slices.IndexFunc(group, from.HoldsPinned); at >= 0 {
		return fmt.Errorf("slot %d holds a pinned database and can only migrate atomically: all nodes need the same cluster-pinned-from, and masterauth if they require a password", group[at])
	}
	if !m.merge { // fix may finish a migration that is open
		if err := cmp.Or(checkKeyByKey(from), checkKeyByKey(to)); err != nil {
			return err
		}
	}
	if err := m.beginImport(from, to, group); refusedForArchive(err) {
		return errors.Join(needsAtomicMigration(to, "archive-url"), closeSlots(group, to))
	} else if err != nil {
		return err
	}
	if _, err := from.Conn.All(setSlots(group, "MIGRATING", to.ID)...); err != nil {
		if refusedForArchive(err) {
			return errors.Join(needsAtomicMigration(from, "archive-url"), closeSlots(group, from, to))
		}
		if text := client.ErrorReply(err); strings.Contains(text, "has fewer databases") || strings.Contains(text, "cluster-pinned-from") { // no key has moved
			return errors.Join(err, closeSlots(group, to))
		}
		return err
	}
	var failed error
	done := len(group)
	for i, slot := range group {
		if err := m.keys(from, to, slot); err != nil {
			failed = fmt.Errorf("slot %d from %s to %s: %w\nThe slot remains open, and clients are still served. Resolve the error, then complete the migration:%s",
				slot, from.Addr, to.Addr, err, m.v.Command("fix"))
			done = i
			failed = errors.Join(failed, closeSlots(group[i+1:], from, to))
			break
		}
	}
	return errors.Join(failed, m.handOver(from, to, group[:done]))
}

// closeSlots ends the migrating or importing state of slots whose keys have not been moved.
func closeSlots(group []slots.Slot, nodes ...*topology.Node) (failed error) {
	for _, n := range nodes {
		_, err := n.Conn.All(setSlots(group, "STABLE")...)
		failed = errors.Join(failed, err)
	}
	return failed
}

// refusedForArchive reports whether a node has refused to open a slot because it archives.
func refusedForArchive(err error) bool {
	return strings.Contains(client.ErrorReply(err), "key by key while archive-url is set")
}

// checkKeyByKey returns an error if a node would answer SETSLOT MIGRATING with an atomic migration.
func checkKeyByKey(n *topology.Node) error {
	switch {
	case n.Synchronous:
		return needsAtomicMigration(n, "cluster-durability sync")
	case n.Setting("archive-url") != "":
		return needsAtomicMigration(n, "archive-url")
	}
	return nil
}

func needsAtomicMigration(n *topology.Node, directive string) error {
	return fmt.Errorf("%s has %s, so its slots can only migrate atomically: do not use --key-by-key, "+
		"and set masterauth on all nodes if they require a password", n.Addr, directive)
}

// beginImport marks slots as importing. A target that has just given them away refuses until it has deleted their old keys,
// which waits for a heartbeat. With a long cluster-node-timeout, that takes longer than the node itself waits.
func (m *mover) beginImport(from, to *topology.Node, group []slots.Slot) (err error) {
	stale := m.s.Await(topology.SettleLimit, func() error {
		_, err = to.Conn.All(setSlots(group, "IMPORTING", from.ID)...)
		if strings.HasPrefix(client.ErrorReply(err), "ERR Keys that this hash slot had here before") {
			return err
		}
		return nil
	})
	return cmp.Or(stale, err)
}

// handOver makes the target the owner of empty slots. It hears of it first: if this program ends in between, the slots have an owner. The others
// are only spared a redirection, gossip brings them the same news, so their errors do not matter.
func (m *mover) handOver(from, to *topology.Node, group []slots.Slot) error {
	commands := setSlots(group, "NODE", to.ID)
	if _, err := to.Conn.All(commands...); err != nil {
		return err
	}
	// A primary that gives its last slot away becomes a replica of who got it, and wants no more of these commands.
	if _, err := from.Conn.All(commands...); err != nil && !strings.Contains(err.Error(), "SETSLOT only with masters") {
		return err
	}
	m.moved += len(group)
	_ = m.v.Each(m.v.Primaries(), func(n *topology.Node) error {
		if n == from || n == to {
			return nil
		}
		_, err := n.Conn.Exchange(client.Timeout, commands)
		return err
	})
	return nil
}

// setSlots is CLUSTER SETSLOT for some slots.
func setSlots(group []slots.Slot, what ...string) [][]string {
	var out [][]string
	for _, slot := range group {
		out = append(out, append([]string{"CLUSTER", "SETSLOT", strconv.Itoa(int(slot))}, what...))
	}
	return out
}

// keys moves the keys of an open slot in all databases.
func (m *mover) keys(from, to *topology.Node, slot slots.Slot) error {
	if err := m.selectedKeys(from, to, slot); err != nil {
		return err
	}
	// Writes that began before the slot was opened have finished now, so no database gets new keys of it.
	dbs, err := from.UsedDatabases()
	if err != nil {
		return err
	}
	defer func() { m.db = 0 }()
	for _, m.db = range dbs[1:] {
		if slots.TenantOf(m.db).Pinned() { // Its slot does not migrate key by key.
			continue
		}
		if err := from.InDatabase(m.db, func() error { return m.selectedKeys(from, to, slot) }); err != nil {
			return fmt.Errorf("database %d: %w", m.db, err)
		}
	}
	return nil
}

// selectedKeys moves the keys of a slot in m.db. The next ones are asked for behind each MIGRATE, which saves a round trip.
func (m *mover) selectedKeys(from, to *topology.Node, slot slots.Slot) error {
	next := []string{"CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(slot)), strconv.Itoa(m.s.o.pipeline)}
	replies, err := from.Conn.All(next)
	for err == nil && len(replies[len(replies)-1].Elems) > 0 {
		keys := replies[len(replies)-1].Elems
		// The time is for each step of the conversation, and there may be some with big keys.
		replies, err = from.Conn.Exchange(client.Timeout+10*m.s.o.timeout, [][]string{m.migrate(from, to, keys, m.s.o.replace), next})
		if err != nil {
			return err
		}
		if m.merge && strings.Contains(replies[0].Str, "BUSYKEY") {
			if err := to.InDatabase(m.db, func() error { return m.twins(from, to, slot) }); err != nil {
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
		m.progress.add(len(keys), fmt.Sprintf("%s to %s, slot %d", from.Addr, to.Addr, slot))
	}
	return err
}

// sendKeys moves keys from one node to another.
func (m *mover) sendKeys(from, to *topology.Node, keys []resp.Value, replace bool) error {
	replies, err := from.Conn.Exchange(client.Timeout+10*m.s.o.timeout, [][]string{m.migrate(from, to, keys, replace)})
	if err == nil && replies[0].IsError() {
		err = migrateFailed(replies[0].Str)
		if reply, ok := strings.CutPrefix(replies[0].Str, client.TargetReplied); ok && client.IsTemporaryReply(reply) {
			err = fmt.Errorf("MIGRATE: %w", to.Conn.Refused(reply))
		}
	}
	return err
}

// migrate is the command that moves keys to a node.
func (m *mover) migrate(from, to *topology.Node, keys []resp.Value, replace bool) []string {
	o := m.s.o
	host, port := to.MigrateAddress(from)
	args := []string{"MIGRATE", host, port, "", strconv.Itoa(m.db), strconv.FormatInt(o.timeout.Milliseconds(), 10)}
	if o.copy {
		args = append(args, "COPY")
	}
	if replace {
		args = append(args, "REPLACE")
	}
	switch {
	case o.who.User != "":
		args = append(args, "AUTH2", o.who.User, o.who.Password)
	case o.who.Password != "":
		args = append(args, "AUTH", o.who.Password)
	}
	args = append(args, "KEYS")
	for _, k := range keys {
		args = append(args, k.Str)
	}
	return args
}

func migrateFailed(text string) error { return errors.New("MIGRATE: " + withMigrateAdvice(text)) }

func withMigrateAdvice(text string) string {
	switch {
	case strings.Contains(text, "BUSYKEY"):
		text += "; the key already exists on the target: --replace overwrites it with the source's value"
	case strings.HasPrefix(text, "IOERR"):
		text += "; the source cannot reach the target's client port, or --timeout is too short for a large key; a TLS port requires tls-cluster on the source"
	case strings.Contains(text, "DB index is out of range"), strings.Contains(text, "SELECT is not allowed"):
		text += "; the target lacks this database: restart it with the source's cluster-databases"
	case strings.Contains(text, "DUMP payload version"):
		text += "; the target cannot read the source's RDB version (see docs/data/migrating.md)"
	}
	return text
}

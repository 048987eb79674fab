package backup

import (
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	// observeEvery is the pause between observations of a primary while its snapshot has not begun.
	observeEvery = 50 * time.Millisecond
	// maxObservations bounds how many are kept. Older ones help only if a replica lags.
	maxObservations = 64
)

// observation is what a primary says about its slots. An RDB file does not tell which slots it has completely, so
// that is derived from an observation before the snapshot and one after it has begun.
type observation struct {
	owned    slots.Set // without those in a key-by-key migration
	epoch    int64
	finished map[migration]bool // all atomic migrations that the node remembers

	history string // the replication ID, or "" without a backlog: the offset does not advance then
	offset  int64  // read last, so the stream up to it has all keys of the owned slots
}

// migration is an entry of CLUSTER GETSLOTMIGRATIONS.
type migration struct{ name, created, operation, slots string }

func (s *backupRun) observe(primary *topology.Node) (*observation, error) {
	if s.Standalone {
		return &observation{owned: *slots.Full()}, nil
	}
	text, err := primary.Conn.Text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	lines, err := topology.ParseNodes(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", primary.Addr, err)
	}
	o := new(observation)
	for _, l := range lines {
		if l.Has("myself") && l.ID == primary.ID && !l.Replica() {
			o.owned, o.epoch = l.Slots, l.Epoch
			for slot := range l.Migrating {
				o.owned.Remove(slot)
			}
		}
	}
	if o.owned.Empty() {
		return o, nil
	}
	migrations, err := primary.Conn.Do("CLUSTER", "GETSLOTMIGRATIONS")
	if err != nil && client.ErrorReply(err) == "" { // Redis lacks the command, and an ACL may deny it.
		return nil, err
	}
	o.finished = parseMigrations(migrations)
	info, err := primary.Conn.Text("INFO", "replication")
	o.offset = client.InfoNumber(info, "master_repl_offset")
	if client.InfoField(info, "repl_backlog_active") == "1" {
		o.history = client.InfoField(info, "master_replid")
	}
	return o, err
}

func parseMigrations(reply resp.Value) map[migration]bool {
	finished := map[migration]bool{}
	for _, entry := range reply.Elems {
		field := func(name string) string { return client.FieldOf(entry, name) }
		m := migration{field("name"), field("create_time"), field("operation"), field("slot_ranges")}
		finished[m] = slices.Contains([]string{"success", "failed", "cancelled"}, field("state"))
	}
	return finished
}

// observeUntil returns first and further observations, of which the last starts after begun is closed. A node may
// delay a snapshot for seconds, and the migrations of that time should not count against it.
func (s *backupRun) observeUntil(begun <-chan struct{}, primary *topology.Node, first *observation) ([]*observation, error) {
	seen := []*observation{first}
	for last := false; !last; {
		select {
		case <-begun:
			last = true
		case <-time.After(observeEvery):
		}
		o, err := s.observe(primary)
		if err != nil {
			return nil, err
		}
		if seen = append(seen, o); len(seen) > maxObservations {
			seen = slices.Delete(seen, 1, 2)
		}
	}
	return seen, nil
}

// completeSlots returns the slots of which a snapshot certainly has all keys. seen is the result of observeUntil.
func completeSlots(seen []*observation, history string, offset int64) slots.Set {
	first, after := seen[0], seen[len(seen)-1]
	if after.history != "" && after.history != history { // The replica has changed shards, or the primary has restarted.
		return slots.Set{}
	}
	for _, o := range slices.Backward(seen[:len(seen)-1]) {
		if o.history == history && o.offset <= offset {
			return ownedThroughout(o, after)
		}
	}
	if first.history == "" { // It has no replica, so it took the snapshot itself, after the request.
		return ownedThroughout(first, after)
	}
	return slots.Set{}
}

// ownedThroughout returns the slots that the primary had at all times between two observations. A slot that it has at
// both may have left and returned. That takes an import, and gives the primary a new configEpoch.
func ownedThroughout(before, after *observation) slots.Set {
	var imported slots.Set
	remembers := len(before.finished) == 0
	for m := range after.finished {
		finished, known := before.finished[m]
		remembers = remembers || known
		if m.operation != "IMPORT" || finished {
			continue
		}
		set, err := slots.ParseSet(m.slots)
		if err != nil {
			return slots.Set{}
		}
		imported.Union(set)
	}
	unexplained := after.epoch != before.epoch && imported.Empty()
	if unexplained || !remembers {
		return slots.Set{}
	}
	owned := common(before.owned, after.owned)
	owned.Subtract(&imported)
	return owned
}

func common(a, b slots.Set) slots.Set {
	onlyA := a
	onlyA.Subtract(&b)
	a.Subtract(&onlyA)
	return a
}

package topology

import (
	"net"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// LossWatch notices the events in which primaries lose acknowledged writes: evictions, restarts and failovers.
// The zero value is ready for its first Observe. The caller may reset Lost and Evicted.
type LossWatch struct {
	Lost    slots.Set // the slots whose primary has restarted or was replaced
	Evicted int64     // keys, on all primaries
	// Primaries has the last observation by node ID. The ID of a standalone server is "".
	Primaries map[string]PrimaryState
}

// PrimaryState is what INFO says about a primary's ability to keep writes.
type PrimaryState struct {
	Known      bool // false if the user may not run INFO, or if Proxied is set
	Proxied    bool // the address is a proxy port, where INFO describes only one node of a cluster
	Foreign    bool // the server is not clusternode
	ReplID     string
	Replicas   []string // the addresses of those that are online
	UsedMemory int64    // the bytes that count towards MaxMemory
	MaxMemory  int64
	Evicts     bool          // its policy is not noeviction
	ClockAhead time.Duration // of this machine's clock; never negative

	CompressionSaving int64 // how much higher UsedMemory would be without value-compression

	Offset       int64 // of the replication stream
	Acknowledged int64 // the lowest offset of the primary and its online replicas

	runID    string
	promoted bool // it has a secondary replication ID
	evicted  int64
	slots    slots.Set
}

// Overfull reports whether the next write is refused or evicts keys.
func (p PrimaryState) Overfull() bool { return p.MaxMemory > 0 && p.UsedMemory > p.MaxMemory }

// continues reports whether p has all writes of an earlier state. The replication ID reveals a failover and failback.
// A primary also changes that ID when it creates or frees its backlog, but then keeps no secondary ID.
func (p PrimaryState) continues(earlier PrimaryState) bool {
	if !p.Known || !earlier.Known {
		return true
	}
	failedBack := p.promoted && p.ReplID != earlier.ReplID
	return p.runID == earlier.runID && !failedBack
}

// ReadPrimaryState asks a primary.
func ReadPrimaryState(n *Node) (PrimaryState, error) {
	info, err := n.Conn.Text("INFO")
	if client.IsForbidden(client.ErrorReply(err)) {
		return PrimaryState{slots: n.Slots}, nil
	}
	number := func(name string) int64 { return client.InfoNumber(info, name) }
	clockAhead := max(time.Until(time.UnixMicro(number("server_time_usec"))), 0)
	if n.Standalone() && number("proxy_clients") > 0 {
		return PrimaryState{Proxied: true, ClockAhead: clockAhead, slots: n.Slots}, nil
	}
	replicas, acknowledged := onlineReplicas(info)
	return PrimaryState{
		Known:        true,
		Foreign:      client.InfoField(info, "clusternode_version") == "",
		ReplID:       client.InfoField(info, "master_replid"),
		Replicas:     replicas,
		Offset:       number("master_repl_offset"),
		Acknowledged: acknowledged,
		UsedMemory:   number("used_memory") - number("mem_not_counted_for_evict"),
		MaxMemory:    number("maxmemory"),
		Evicts:       client.InfoField(info, "maxmemory_policy") != "noeviction",
		ClockAhead:   clockAhead,
		runID:        client.InfoField(info, "run_id"),
		promoted:     strings.Trim(client.InfoField(info, "master_replid2"), "0") != "",
		evicted:      number("evicted_keys"),
		slots:        n.Slots,

		CompressionSaving: CompressionSaving(info),
	}, err
}

func onlineReplicas(info string) (addrs []string, acknowledged int64) {
	acknowledged = client.InfoNumber(info, "master_repl_offset")
	for line := range strings.Lines(info) {
		name, rest, _ := strings.Cut(line, ":ip=")
		host, rest, _ := strings.Cut(rest, ",port=")
		port, rest, online := strings.Cut(rest, ",state=online")
		if online && strings.HasPrefix(name, "slave") {
			addrs = append(addrs, net.JoinHostPort(host, port))
			text, _, _ := strings.Cut(strings.TrimPrefix(rest, ",offset="), ",")
			offset, _ := strconv.ParseInt(text, 10, 64) // An unreadable offset acknowledges nothing.
			acknowledged = min(acknowledged, offset)
		}
	}
	return addrs, acknowledged
}

// Observe compares the primaries of a view with those of the previous call. After an error, w is unchanged.
func (w *LossWatch) Observe(v *View) error {
	current := map[string]PrimaryState{}
	for _, n := range v.Primaries() {
		state, err := ReadPrimaryState(n)
		if err != nil {
			return err
		}
		current[n.ID] = state
	}
	w.record(current)
	return nil
}

func (w *LossWatch) record(current map[string]PrimaryState) {
	var moved slots.Set
	replaced := false
	for id, before := range w.Primaries {
		now, isPrimary := current[id]
		if !isPrimary || !now.continues(before) {
			replaced = true
			w.Lost.Union(&before.slots)
			continue
		}
		w.Evicted += CounterGrowth(before.evicted, now.evicted)
		before.slots.Subtract(&now.slots)
		moved.Union(&before.slots)
	}
	if replaced { // These slots may have migrated to the primary that failed.
		w.Lost.Union(&moved)
	}
	for id, now := range current {
		if _, known := w.Primaries[id]; !known && w.Primaries != nil { // It may have received slots, and evicted their keys.
			w.Evicted += now.evicted
		}
	}
	w.Primaries = current
}

// CounterGrowth returns the increase of an INFO counter, which CONFIG RESETSTAT may have reset.
func CounterGrowth(before, now int64) int64 {
	if now < before {
		return now
	}
	return now - before
}

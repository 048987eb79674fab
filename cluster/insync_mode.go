package cluster

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/slots"
)

// A cluster stores the mode of the nodes that have cluster-durability auto. That needs no voters: any node may decide
// from the records of all members, each node announces the decision that it has, and the greatest one wins.

// Mode is a value of cluster-durability. It is zero in the record of release 0.6.0, which announces only whether it
// wants synchronous replication.
type Mode uint8

// The values are part of the bus protocol.
const (
	ModeAuto Mode = 1 + iota
	ModeAsync
	ModeSync
)

// verdict is a stored mode with its reason. Of two concurrent verdicts, the greater one wins.
type verdict uint8

// The values are part of the bus protocol.
const (
	undecided verdict = iota
	asyncForCache
	syncByDefault
	asyncByChoice
	syncByChoice
)

var verdictNames = [...]StoredMode{
	undecided:     {Mode: "none"},
	asyncForCache: {"async", "cache"},
	syncByDefault: {"sync", "default"},
	asyncByChoice: {"async", "chosen"},
	syncByChoice:  {"sync", "chosen"},
}

// StoredMode is what cluster-durability auto means in a cluster.
type StoredMode struct {
	// Mode is sync or async. It is none until the cluster has formed and all its nodes have run 0.7.0 or later.
	Mode string
	// Reason is default, cache or chosen, or "" with none.
	Reason string
}

func (s StoredMode) String() string { return s.Mode + ":" + s.Reason }

// modeDecision is the stored mode, in a record or in nodes.conf.
type modeDecision struct {
	version uint64 // counts the decisions; 0: there is none
	verdict verdict
}

func (d modeDecision) compare(o modeDecision) int {
	return cmp.Or(cmp.Compare(d.version, o.version), cmp.Compare(d.verdict, o.verdict))
}

// encode returns the value of tagMode: version uvarint | verdict 1.
func (d modeDecision) encode() []byte {
	if d.verdict == undecided {
		return nil
	}
	return append(binary.AppendUvarint(nil, d.version), byte(d.verdict))
}

func (r *reader) modeDecision() modeDecision {
	d := modeDecision{r.uvarint(maxCount), verdict(r.uvarint(uint64(syncByChoice)))}
	r.bad = r.bad || d.version == 0 || d.verdict == undecided
	return d
}

func (d modeDecision) appendConf(b []byte) []byte {
	if d.verdict == undecided {
		return b
	}
	return fmt.Appendf(b, " %s %d:%s", varMode, d.version, verdictNames[d.verdict])
}

func parseConfMode(text string) (modeDecision, error) {
	number, name, _ := strings.Cut(text, ":")
	version, err := strconv.ParseUint(number, 10, 64)
	at := slices.IndexFunc(verdictNames[:], func(s StoredMode) bool { return s.String() == name })
	if err != nil || version == 0 || version > maxCount || at <= int(undecided) {
		return modeDecision{}, fmt.Errorf("bad value %.100q", text)
	}
	return modeDecision{version, verdict(at)}, nil
}

// announceMode writes what the configuration and the stored mode ask for into a record of this node.
func (c *Config) announceMode(r *Record) {
	stored := verdictNames[r.mode.verdict].Mode == "sync"
	r.sync.directive, r.sync.cache = c.Durability, c.Cache
	r.sync.wanted = c.Durability == ModeSync || c.Durability == ModeAuto && stored
}

// wantsSync reports whether this shard should be synchronous. Failed nodes count, so that a successor with another
// configuration does not end the mode. An explicit async overrides the default, but not a sync that was chosen.
func (is *inSyncSet) wantsSync() bool {
	byDefault, declined := false, false
	for _, n := range is.order {
		switch s := &n.rec.sync; {
		case n.rec.Shard != is.self.rec.Shard:
		case !s.wanted:
			declined = declined || s.directive == ModeAsync
		case s.directive == ModeAuto && is.self.rec.mode.verdict != syncByChoice:
			byDefault = true
		default:
			return true
		}
	}
	return byDefault && !declined
}

// cacheSettles is how long a cluster must have the same members before it counts as a cache. The nodes of a new
// cluster meet one by one, and the last may be no cache. The wait costs nothing, as replication is asynchronous anyway.
const cacheSettles = 500 * time.Millisecond

// reviseMode stores the first mode of a cluster that has formed, and later any mode that all nodes set explicitly.
func (m *Machine) reviseMode() {
	if len(m.order) == 1 && m.assigned == 0 { // it has left its cluster, and must adopt the mode of the next one
		m.storeMode(modeDecision{})
		return
	}
	stored, next := m.self.rec.mode, m.modeVerdict()
	if next != asyncForCache {
		m.timers.notCache = m.now
	}
	chosen := next == asyncByChoice || next == syncByChoice
	switch {
	case next == undecided, next == stored.verdict:
	case stored.verdict != undecided && !chosen:
	case next == asyncForCache && m.now-max(m.timers.notCache, m.timers.settling) < cacheSettles:
	default:
		m.storeMode(modeDecision{min(stored.version+1, maxCount), next})
	}
}

// modeVerdict is the mode that the members' records call for now.
func (m *Machine) modeVerdict() verdict {
	formed := m.assigned == slots.Count || m.assigned > 0 && m.cluster != ""
	// A witness has no say. Its outdated records could therefore contradict the others' decision again and again.
	if !formed || m.self.rec.witness {
		return undecided
	}
	unanimous, cache := true, true
	for _, n := range m.order {
		if n.rec.sync.directive == 0 {
			return undecided
		}
		if !n.rec.witness {
			unanimous = unanimous && n.rec.sync.directive == m.cfg.Durability
			cache = cache && n.rec.sync.cache
		}
	}
	switch {
	case !m.AllSupport(CapFlags): // a record from nodes.conf may be outdated
		return undecided
	case unanimous && m.cfg.Durability == ModeSync:
		return syncByChoice
	case unanimous && m.cfg.Durability == ModeAsync:
		return asyncByChoice
	case m.sharing.awaitsShared(): // it may have tenants, or a maxmemory
		return undecided
	case cache && !m.sharing.requires().Has(CapTenants):
		return asyncForCache
	}
	return syncByDefault
}

// adoptMode takes the decision in another member's record if it is the later one.
func (m *Machine) adoptMode(d modeDecision) {
	if d.compare(m.self.rec.mode) > 0 {
		m.storeMode(d)
	}
}

func (m *Machine) storeMode(d modeDecision) {
	if d == m.self.rec.mode {
		return
	}
	if d.verdict != undecided && d.verdict != m.self.rec.mode.verdict {
		name := verdictNames[d.verdict]
		m.logf(LogNotice, "cluster-durability auto means %s in this cluster (%s)", name.Mode, name.Reason)
	}
	m.self.rec.mode = d
	m.cfg.announceMode(&m.self.rec)
	m.dirty.record, m.dirty.view = true, true
	m.save(true)
}

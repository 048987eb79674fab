package cluster

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/datasafety/recency"
)

// incarnation is one run of a node's process. A node that restarts may have lost data, so it is another member.
type incarnation struct {
	id   string
	boot Boot
}

// name is what the replication handshake and package commit call it.
func (i incarnation) name() string {
	return fmt.Sprintf("%s.%d.%d", i.id, i.boot.Counter, i.boot.Nonce)
}

func (n *node) incarnation() incarnation { return incarnation{n.id, n.rec.Version.Boot} }

// memberList is incarnations in their wire format, ordered by ID. It is a string to keep Record comparable.
type memberList string

const (
	memberBytes = idBytes + 16
	// maxInSync bounds an in-sync set, which is part of a record. Further replicas stay asynchronous.
	maxInSync = 32
)

func listOf(members []incarnation) memberList {
	var b []byte
	for _, i := range slices.SortedFunc(slices.Values(members), func(a, b incarnation) int { return strings.Compare(a.id, b.id) }) {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(appendID(b, i.id), i.boot.Counter), i.boot.Nonce)
	}
	return memberList(b)
}

func (l memberList) all() (members []incarnation) {
	for r := (reader{b: []byte(l)}); len(r.b) > 0 && !r.bad; {
		members = append(members, incarnation{r.id(), r.boot()})
	}
	return members
}

func (l memberList) has(i incarnation) bool { return slices.Contains(l.all(), i) }

func (l memberList) hasID(id string) bool { return hasID(l.all(), id) }

func hasID(members []incarnation, id string) bool {
	return slices.ContainsFunc(members, func(i incarnation) bool { return i.id == id })
}

func withoutID(members []incarnation, id string) []incarnation {
	return slices.DeleteFunc(members, func(i incarnation) bool { return i.id == id })
}

// syncRecord is the part of a record about synchronous replication. A primary that is demoted keeps its last set while
// it stays in the shard, for nodes that have not heard of its successor.
type syncRecord struct {
	directive Mode
	cache     bool // Config.Cache
	wanted    bool // the directive is sync, or it is auto and that is the stored mode
	leaving   bool // this replica asks to be removed from its primary's set

	hadReplica bool // a set of this primary, or the one that it took over, has had a replica

	term    uint64     // the epoch of the election that made this node the primary
	counter uint64     // the version of members; 0: the node never had a set
	members memberList // the in-sync set, the primary included; empty: the shard is asynchronous
	pending bool       // the voters have not confirmed this version
	former  memberList // while pending: members of earlier versions that are not in this one
}

func (s *syncRecord) on() bool { return s.members != "" }

// binds reports whether the shard is synchronous, or may be for some voters.
func (s *syncRecord) binds() bool { return s.on() || s.pending }

// lostReplicas reports whether the set has had a replica, and has none now.
func (s *syncRecord) lostReplicas() bool { return s.hadReplica && len(s.members) == memberBytes }

func (s *syncRecord) sameVersion(o *syncRecord) bool {
	return s.term == o.term && s.counter == o.counter
}

// termOf places a generation relative to the election of this set's primary. A replication ID counts for the present
// term only if that primary has saved it.
func (s *syncRecord) termOf(g recency.Generation, saved bool) recency.Term {
	switch {
	case !g.Known() || s.term == 0:
	case g.Epoch < s.term:
		return recency.EarlierTerm
	case saved:
		return recency.PresentTerm
	}
	return 0
}

// forgetSet keeps only what the node says about itself.
func (s *syncRecord) forgetSet() {
	*s = syncRecord{directive: s.directive, cache: s.cache, wanted: s.wanted}
}

const (
	syncWanted byte = 1 << iota
	syncLeaving
	syncPending
	syncCache

	// The two bits above those flags hold the directive. Release 0.6.0 ignores them, and syncCache.
	syncDirectiveShift = 4

	syncHadReplica byte = 1 << 6 // that release ignores it too
)

// encode returns the value of tagSync, or nil if there is nothing to announce:
//
//	flags 1 | term, counter: uvarint | twice: count uvarint, (id 20, boot 16)...
func (s *syncRecord) encode() []byte {
	if *s == (syncRecord{}) {
		return nil
	}
	b := []byte{byte(s.directive) << syncDirectiveShift}
	flags := map[byte]bool{syncWanted: s.wanted, syncLeaving: s.leaving, syncPending: s.pending, syncCache: s.cache}
	flags[syncHadReplica] = s.hadReplica
	for flag, set := range flags {
		if set {
			b[0] |= flag
		}
	}
	b = binary.AppendUvarint(binary.AppendUvarint(b, s.term), s.counter)
	for _, l := range []memberList{s.members, s.former} {
		b = append(binary.AppendUvarint(b, uint64(len(l)/memberBytes)), l...)
	}
	return b
}

func (r *reader) syncRecord() syncRecord {
	flags := r.byte()
	return syncRecord{
		directive: Mode(flags >> syncDirectiveShift & 3), cache: flags&syncCache != 0,
		wanted: flags&syncWanted != 0, leaving: flags&syncLeaving != 0, pending: flags&syncPending != 0,
		hadReplica: flags&syncHadReplica != 0,
		term:       r.uvarint(maxEpoch), counter: r.uvarint(maxCount), members: r.memberList(), former: r.memberList(),
	}
}

func (r *reader) memberList() memberList {
	return memberList(r.take(int(r.uvarint(maxInSync)) * memberBytes))
}

func (is *inSyncSet) appendConf(b []byte) []byte {
	sep := " " + varSync + " "
	for _, n := range is.order {
		if value := n.rec.sync.encode(); value != nil {
			b = fmt.Appendf(b, "%s%s:%x", sep, n.id, value)
			sep = ","
		}
	}
	return b
}

// parseSync reads the value of node-sync.
func (s *Saved) parseSync(text string) error {
	s.sync = map[string]syncRecord{}
	for item := range strings.SplitSeq(text, ",") {
		id, value, _ := strings.Cut(item, ":")
		raw, err := hex.DecodeString(value)
		r := reader{b: raw}
		if s.sync[id] = r.syncRecord(); err != nil || r.end() != nil || !ValidID(id) || len(s.sync) > maxMembers {
			return fmt.Errorf("bad entry %.100q", item)
		}
	}
	return nil
}

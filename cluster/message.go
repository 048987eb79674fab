package cluster

import (
	"encoding/binary"
	"slices"
)

// MaxMessage bounds one message in bytes; longer things are split.
const MaxMessage = 60 << 10

// kind is the first byte of a message over a control link.
type kind byte

const (
	kindPing           kind = iota + 1 // heartbeat
	kindPong                           // answer of a heartbeat: same layout
	kindMeet                           // introduction, see meet.go
	kindMeetAck                        // its answer: same layout
	kindDelta                          // memberships and records
	kindSync                           // versions of everything in a range of ids, see sync.go
	kindWant                           // ids whose records the sender lacks
	kindReports                        // nodes that the sender cannot reach, see detect.go
	kindFail                           // a node that a majority cannot reach
	kindAsk                            // a replica wants votes, see elect.go
	kindVote                           // the answer
	kindManualFailover                 // see failover_manual.go
	kindMove                           // see migration.go
	kindOpenSlots                      // see openslots.go
	kindOpenSlotsAck                   // its answer
	kindAssigned                       // see openslots_released.go
	kindDocument                       // the cluster document, see voters.go
	kindRaft                           // see voters_raft.go
	kindVoters                         // see voters_wire.go
	kindAutopilot                      // see pilot_wire.go
	kindShared                         // see shared_wire.go
	kindRollback                       // see rollback.go
	kindOrigin                         // see copies.go
	kindRegion                         // see regions_wire.go
	kindLate                           // nodes whose answers are overdue, see heartbeat_relax.go
	kindAddress                        // where the sender reaches the receiver, see locate.go
	kinds
)

// kindNames are what CLUSTER INFO calls the kinds.
var kindNames = [kinds]string{
	kindPing: "ping", kindPong: "pong", kindMeet: "meet", kindMeetAck: "meetack", kindDelta: "update",
	kindSync: "sync", kindWant: "want", kindReports: "report", kindFail: "fail",
	kindAsk: "auth-req", kindVote: "auth-ack", kindManualFailover: "mfstart", kindMove: "slotmove",
	kindOpenSlots: "openslots", kindOpenSlotsAck: "openslots-ack", kindAssigned: "assigned",
	kindDocument: "document", kindRaft: "raft", kindVoters: "voters", kindAutopilot: "autopilot", kindShared: "shared",
	kindRollback: "rollback", kindOrigin: "origin", kindRegion: "region", kindLate: "late", kindAddress: "address",
}

// knowledge is hashes of what a node knows. See Machine.sameVoters.
type knowledge struct {
	voters uint32 // the voters, their configEpochs and in-sync sets, and the epochs of slots that they have claimed provisionally
	digest uint64 // the versions of all records and memberships
}

// matches is Machine.sameVoters for two sets of hashes.
func (k knowledge) matches(o knowledge) bool { return k.voters == o.voters || k.digest == o.digest }

// usualHeartbeat is how many bytes most heartbeats have, with the kind.
const usualHeartbeat = 64

// heartbeat is the body of kindPing and kindPong: it is sent ten times per node
// timeout and pair of nodes.
type heartbeat struct {
	token uint32 // of the ping; a pong repeats it
	knowledge
	epoch   uint64  // currentEpoch
	record  Version // ping: of the sender's own record; pong: of the receiver's, as the sender knows it
	offset  int64   // of the sender's data, see Data
	history uint32
	loading bool
	promise promise // pong: for how long "clear" holds
	clear   bool    // pong: nobody has a better claim to the slots in that record; ping: a majority says so
	saved   bool    // pong: the in-sync set of that record is on the sender's disk

	diskFailing bool // the sender cannot write nodes.conf
	copy        copyFlags

	// While it is not known how elections ended, see openVote.
	voted     bool     // ping: the sender has voted for the receiver, which shall say what it won; pong: it does
	won       uint64   // pong, if voted: of the epochs that the sender has stood for, it has not won later ones, and never will
	contested []string // pong: ids of voters that may have lost their places
}

const (
	heartbeatClear byte = 1 << iota
	heartbeatVoted
	heartbeatLoading
	heartbeatSaved
	heartbeatDiskFailing
	heartbeatFromFiles
	heartbeatEdited
	heartbeatIneligible
)

// The flags have no bit left, so an optional byte follows. Its two lowest bits are a drainState.
const (
	moreBusy byte = 4 << iota
	moreRefusesWrites
	moreDiffers
	moreDrained = moreBusy - 1
)

func (f *copyFlags) moreFlags() byte {
	more := byte(f.drained)
	if f.busy {
		more |= moreBusy
	}
	if f.refusesWrites {
		more |= moreRefusesWrites
	}
	if f.differs {
		more |= moreDiffers
	}
	return more
}

// setMoreFlags reports whether the byte is valid.
func (f *copyFlags) setMoreFlags(more byte) bool {
	f.drained = drainState(more & moreDrained)
	f.fitness = fitness{more&moreBusy != 0, more&moreRefusesWrites != 0, more&moreDiffers != 0}
	return more != 0 && f.drained <= drainedDiffers && f.moreFlags() == more
}

// heartbeatFlagsAt is the position of the flags in a heartbeat with its kind.
const heartbeatFlagsAt = usualHeartbeat - 1

func (h *heartbeat) append(b []byte, k kind) []byte {
	b = append(slices.Grow(b, usualHeartbeat), byte(k))
	b = binary.BigEndian.AppendUint32(b, h.token)
	b = binary.BigEndian.AppendUint32(b, h.voters)
	b = binary.BigEndian.AppendUint64(b, h.digest)
	b = binary.BigEndian.AppendUint64(b, h.epoch)
	b = appendVersion(b, h.record)
	b = binary.BigEndian.AppendUint64(b, uint64(h.offset))
	b = binary.BigEndian.AppendUint32(b, h.history)
	b = binary.BigEndian.AppendUint16(b, uint16(h.promise))
	var flags byte
	if h.clear {
		flags |= heartbeatClear
	}
	if h.voted {
		flags |= heartbeatVoted
	}
	if h.loading {
		flags |= heartbeatLoading
	}
	if h.saved {
		flags |= heartbeatSaved
	}
	if h.diskFailing {
		flags |= heartbeatDiskFailing
	}
	if h.copy.fromFiles {
		flags |= heartbeatFromFiles
	}
	if h.copy.edited {
		flags |= heartbeatEdited
	}
	if h.copy.ineligible {
		flags |= heartbeatIneligible
	}
	b = append(b, flags)
	if h.voted {
		b = binary.BigEndian.AppendUint64(b, h.won)
	}
	if more := h.copy.moreFlags(); more != 0 {
		b = append(b, more)
	}
	for _, id := range h.contested {
		b = appendID(b, id)
	}
	return b
}

func parseHeartbeat(body []byte) (h heartbeat, err error) {
	r := reader{b: body}
	h.token, h.voters, h.digest, h.epoch, h.record = r.u32(), r.u32(), r.u64(), r.u64(), r.version()
	h.offset, h.history, h.promise = int64(r.u64()), r.u32(), promise(r.u16())
	flags := r.byte()
	h.clear, h.voted, h.loading = flags&heartbeatClear != 0, flags&heartbeatVoted != 0, flags&heartbeatLoading != 0
	h.saved = flags&heartbeatSaved != 0
	h.diskFailing = flags&heartbeatDiskFailing != 0
	h.copy = copyFlags{
		fromFiles: flags&heartbeatFromFiles != 0, edited: flags&heartbeatEdited != 0,
		ineligible: flags&heartbeatIneligible != 0,
	}
	if h.voted {
		h.won = r.u64()
	}
	if len(r.b)%idBytes == 1 && !h.copy.setMoreFlags(r.byte()) {
		return h, ErrWire
	}
	if h.epoch > maxEpoch || h.won > maxEpoch || h.offset < 0 || len(r.b) > maxOpenVotes*idBytes {
		return h, ErrWire
	}
	for len(r.b) > 0 && !r.bad {
		h.contested = append(h.contested, r.id())
	}
	return h, r.end()
}

// meeting is the body of kindMeet and kindMeetAck.
type meeting struct {
	refused bool   // ack only
	member  bool   // the sender has the receiver as a member now
	big     bool   // the sender's cluster has two nodes or more, and slots
	joins   bool   // the sender wants to be in a big cluster, or nowhere
	cluster string // id of the sender's cluster, "" unsettled
	delta   []byte // the entries of both nodes as the sender knows them, and its record
}

const (
	meetRefused byte = 1 << iota
	meetMember
	meetBig
	meetJoins
)

func (m *meeting) append(b []byte, k kind) []byte {
	var flags byte
	if m.refused {
		flags |= meetRefused
	}
	if m.member {
		flags |= meetMember
	}
	if m.big {
		flags |= meetBig
	}
	if m.joins {
		flags |= meetJoins
	}
	b = append(b, byte(k), flags)
	b = appendID(b, m.cluster)
	return append(b, m.delta...)
}

func parseMeeting(body []byte) (m meeting, err error) {
	r := reader{b: body}
	flags := r.byte()
	m.refused, m.member, m.big, m.joins = flags&meetRefused != 0, flags&meetMember != 0, flags&meetBig != 0, flags&meetJoins != 0
	m.cluster = r.optionalID()
	m.delta = r.b
	if r.bad {
		return m, ErrWire
	}
	return m, nil
}

// appendIDs writes the body of kindWant and kindReports.
func appendIDs(b []byte, k kind, ids []string) []byte {
	b = append(b, byte(k))
	for _, id := range ids {
		b = appendID(b, id)
	}
	return b
}

// maxIDs is how many ids fit into one message.
const maxIDs = (MaxMessage - 1) / idBytes

func parseIDs(body []byte) ([]string, error) {
	if len(body)%idBytes != 0 || len(body)/idBytes > maxIDs {
		return nil, ErrWire
	}
	r := reader{b: body}
	ids := make([]string, 0, len(body)/idBytes)
	for len(r.b) > 0 {
		ids = append(ids, r.id())
	}
	return ids, nil
}

// failure is the body of kindFail: that life of the node has failed.
type failure struct {
	id   string
	boot Boot
}

func (f *failure) append(b []byte) []byte {
	b = append(b, byte(kindFail))
	b = appendID(b, f.id)
	b = binary.BigEndian.AppendUint64(b, f.boot.Counter)
	return binary.BigEndian.AppendUint64(b, f.boot.Nonce)
}

func parseFailure(body []byte) (f failure, err error) {
	r := reader{b: body}
	f.id, f.boot = r.id(), r.boot()
	return f, r.end()
}

// summary is the body of kindSync: the versions of all nodes that the sender
// knows with from <= id <= to, in ascending order.
type summary struct {
	answer   bool // sent because of the receiver's summary: do not answer with another
	from, to string
	entries  []summaryEntry
}

type summaryEntry struct {
	id string
	Membership
	record Version // zero: the sender has none that it could pass on
}

const summaryHeader = 2 + 2*idBytes

func (s *summary) append(b []byte) []byte {
	b = append(b, byte(kindSync), 0)
	if s.answer {
		b[len(b)-1] = 1
	}
	b = appendID(appendID(b, s.from), s.to)
	for _, e := range s.entries {
		b = e.append(b)
	}
	return b
}

func (e *summaryEntry) append(b []byte) []byte {
	b = appendID(b, e.id)
	b = binary.AppendUvarint(b, e.Version)
	if e.Forgotten {
		return append(b, 1)
	}
	b = append(b, 0)
	return appendVersion(b, e.record)
}

func parseSummary(body []byte) (s summary, err error) {
	r := reader{b: body}
	s.answer, s.from, s.to = r.byte() != 0, r.id(), r.id()
	last := ""
	for len(r.b) > 0 && !r.bad {
		e := summaryEntry{id: r.id(), Membership: Membership{r.uvarint(maxMemberVersion), r.byte() != 0}}
		if !e.Forgotten {
			e.record = r.version()
		}
		if e.id <= last || e.id < s.from || e.id > s.to {
			return s, ErrWire
		}
		last = e.id
		s.entries = append(s.entries, e)
	}
	return s, r.end()
}

package cluster

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/datasafety/recency"
	"clusternode/internal/indexstate"
	"clusternode/internal/testing/golden"
	"clusternode/slots"
)

const goldenWire golden.File = "testdata/cnbus1.hex"

// Fields have distinct values, so that swapping two of them changes the bytes.
const (
	goldenA = "0123456789abcdef0123456789abcdef01234567"
	goldenB = "89abcdef0123456789abcdef0123456789abcdef"
	goldenC = "fedcba9876543210fedcba9876543210fedcba98"
)

var (
	goldenVersion   = Version{Boot: Boot{Counter: 0x0102, Nonce: 0xf1f2f3f4f5f6f7f8}, Seq: 0x0304}
	goldenKnowledge = knowledge{voters: 0xa1a2a3a4, digest: 0xb1b2b3b4b5b6b7b8}
)

// goldenSlots returns every step-th slot from first to last.
func goldenSlots(first, last, step slots.Slot) (set slots.Set) {
	for s := first; s <= last; s += step {
		set.Add(s)
	}
	return set
}

func TestGoldenRecords(t *testing.T) {
	tags := map[byte]bool{}
	check := func(name string, r Record) {
		r.ID, r.Version = goldenA, goldenVersion
		raw := goldenWire.Check(t, "record/"+name, r.Append(nil))
		got, err := ParseRecord(raw)
		require.NoError(t, err, name)
		require.Equal(t, &r, got, name)
		fields := reader{b: raw[1+idBytes:]}
		for fields.version(); len(fields.b) > 0; fields.take(int(fields.uvarint(maxRecord))) {
			tags[fields.byte()] = true
		}
	}
	check("empty", Record{})
	check("primary", Record{
		Host: "2001:db8::1", Port: 7000, TLSPort: 7001, BusPort: 17000, Hostname: "a.example", HumanName: "node_a",
		Shard: goldenB, ShardName: "east", Cluster: goldenC, ConfigEpoch: 300, Claims: goldenSlots(200, 5460, 1), WantsReplica: true,
		Outer: [MaxListeners]slots.Endpoint{0: {Host: "localhost", Port: 7101}, 2: {Host: "192.0.2.9", Port: 7102}},
	})
	check("replica", Record{Host: "192.0.2.1", Port: 6379, BusPort: 16379, Primary: goldenB, NoFailover: true})
	check("fence", Record{fence: epochFence{provisional: 301, replaced: goldenB, replacedAt: 299}})
	check("recalled", Record{Recalled: true})
	check("import", Record{Incoming: goldenSlots(383, 16383, 8000), TrialOf: goldenB, TrialOver: 299})
	check("bitmaps", Record{Claims: goldenSlots(0, 16383, 3), Incoming: goldenSlots(1, 16383, 5)})
	check("extended-names", Record{Host: "192.0.2.1", HostAlias: "node_a", HumanName: "pod/a", ShardName: "zone/b"})
	check("capabilities", Record{Capabilities: CapFlags | 1<<40})
	check("databases", Record{ExtraDatabases: 15})
	check("pinning", Record{ExtraDatabases: 15, pinning: pinning{8, pinningOpen}})
	check("diverged", Record{Diverged: true})
	check("forced", Record{Forced: true})
	check("zone", Record{Zone: "eu-1a"})
	check("voters", Record{voters: 5, witness: true, abstains: true})
	check("directory", Record{directory: directoryRecord{3<<32 | 300, rollbackBlocked, true}})
	check("indexes", Record{indexes: indexstate.Restoring})
	check("shares", Record{shares: true})
	check("region", Record{region: goldenRegionRecord})
	check("proof", Record{proof: commit.Proof("").With(goldenA + ".1.2").With(goldenA + ".2.3")})
	check("conclusive-proof", Record{conclusiveProof: commit.Proof("").With(goldenA + ".1.2")})
	check("had-replica", Record{sync: syncRecord{hadReplica: true, counter: 7}})
	check("loads", Record{loads: Position{0x01020304, 300}})
	check("addresses", Record{Host: "192.0.2.1", addresses: "192.0.2.1,2001:db8::1"})
	check("clients", Record{clients: ClientEndpoints{"192.0.2.1", "2001:db8::1", 300, 301}})
	check("machine", Record{machine: "worker-1"})
	check("autopilot", Record{pilot: pilotRecord{AutopilotConfig{AutopilotJoin, 300, 2, 1, true, false, ""}, true,
		false, true, false, false}})
	ids := lineage.Lineage("").Continue(lineage.Position{ID: 0x01020304, Offset: 300}, 0x05060708, false)
	check("lineage", Record{lineage: lineageRecord{ids, 3, true}})
	check("mode", Record{sync: syncRecord{directive: ModeAuto, cache: true}, mode: modeDecision{300, asyncForCache}})
	check("in-sync", Record{sync: syncRecord{
		wanted: true, pending: true, term: 300, counter: 7,
		members: listOf([]incarnation{{goldenA, goldenVersion.Boot}, {goldenB, Boot{Counter: 5, Nonce: 6}}}),
		former:  listOf([]incarnation{{goldenC, Boot{Counter: 8, Nonce: 9}}}),
	}})

	// A tag is in use if the parser rejects or stores a value for it.
	for tag := range 256 {
		var r Record
		if !tags[byte(tag)] {
			const hint = "record tag %d has no golden bytes; add a record that uses it to this test"
			require.True(t, r.setField(byte(tag), []byte{1}), hint, tag)
			require.Zero(t, r, hint, tag)
		}
	}
}

// goldenMessages records which message kinds a test has checked.
type goldenMessages struct {
	t    *testing.T
	seen [kinds]bool
}

// checkMessage compares an encoded message with its golden bytes, and requires that they parse to want.
func checkMessage[M any](g *goldenMessages, name string, encoded []byte, want M, parse func([]byte) (M, error)) {
	raw := goldenWire.Check(g.t, name, encoded)
	got, err := parse(raw[1:])
	require.NoError(g.t, err, name)
	require.Equal(g.t, want, got, name)
	g.seen[raw[0]] = true
}

func TestGoldenMessages(t *testing.T) {
	g := &goldenMessages{t: t}

	h := heartbeat{token: 0x11121314, knowledge: goldenKnowledge, epoch: 0x2122, record: goldenVersion, offset: 0x3132333435, history: 0x41424344, promise: 1350, clear: true}
	checkMessage(g, "ping", h.append(nil, kindPing), h, parseHeartbeat)
	h.clear, h.loading = false, true
	checkMessage(g, "pong/loading", h.append(nil, kindPong), h, parseHeartbeat)
	h.loading, h.voted, h.won, h.contested = false, true, 0x5152, []string{goldenA, goldenB}
	checkMessage(g, "pong/voted", h.append(nil, kindPong), h, parseHeartbeat)
	h = heartbeat{diskFailing: true}
	checkMessage(g, "ping/disk-failing", h.append(nil, kindPing), h, parseHeartbeat)
	h = heartbeat{copy: copyFlags{fromFiles: true, ineligible: true}}
	checkMessage(g, "ping/from-files", h.append(nil, kindPing), h, parseHeartbeat)
	h = heartbeat{copy: copyFlags{fromFiles: true, edited: true}}
	checkMessage(g, "ping/edited", h.append(nil, kindPing), h, parseHeartbeat)
	h = heartbeat{copy: copyFlags{drained: drainedIntact}}
	checkMessage(g, "ping/drained", h.append(nil, kindPing), h, parseHeartbeat)
	h = heartbeat{copy: copyFlags{drained: drainedIntact, fitness: fitness{true, true, true}}}
	checkMessage(g, "ping/unfit", h.append(nil, kindPing), h, parseHeartbeat)
	h = heartbeat{copy: copyFlags{drained: drainedDiffers}, voted: true, won: 0x5152, contested: []string{goldenA}}
	checkMessage(g, "pong/drained-differs", h.append(nil, kindPong), h, parseHeartbeat)
	origin := originMessage{0x41424344, 0x51525354, recency.Generation{Epoch: 300, Boot: 7}}
	checkMessage(g, "origin", origin.append(nil), origin, parseOrigin)
	checkMessage(g, "rollback", appendVersion([]byte{byte(kindRollback)}, goldenVersion), goldenVersion, func(b []byte) (Version, error) {
		r := reader{b: b}
		return r.version(), r.end()
	})

	member, forgotten := Membership{Version: 300}, Membership{Version: 2, Forgotten: true}
	record := (&Record{ID: goldenA, Version: goldenVersion, Port: 7000}).Append(nil)
	update := appendMember([]byte{byte(kindDelta), deltaFormat}, goldenA, member)
	update = appendMember(appendRecord(update, record), goldenB, forgotten)
	checkMessage(g, "update", update, delta{members: []memberEntry{{goldenA, member}, {goldenB, forgotten}}, records: [][]byte{record}}, parseDelta)

	meet := func(name string, k kind, m meeting) {
		m.delta = update[1:]
		checkMessage(g, name, m.append(nil, k), m, parseMeeting)
	}
	meet("meet/joins", kindMeet, meeting{joins: true})
	meet("meet/big", kindMeet, meeting{big: true, cluster: goldenC})
	meet("meetack/member", kindMeetAck, meeting{member: true, cluster: goldenC})
	meet("meetack/refused", kindMeetAck, meeting{refused: true})

	s := summary{answer: true, from: noID, to: goldenC, entries: []summaryEntry{{id: goldenA, Membership: member, record: goldenVersion}, {id: goldenB, Membership: forgotten}}}
	checkMessage(g, "sync", s.append(nil), s, parseSummary)
	ids := []string{goldenA, goldenB}
	checkMessage(g, "want", appendIDs(nil, kindWant, ids), ids, parseIDs)
	checkMessage(g, "report", appendIDs(nil, kindReports, ids), ids, parseIDs)
	checkMessage(g, "address", appendReport("192.0.2.1"), "192.0.2.1", parseReport)
	checkMessage(g, "late", appendIDs(nil, kindLate, ids), ids, parseIDs)
	f := failure{id: goldenA, boot: goldenVersion.Boot}
	checkMessage(g, "fail", f.append(nil), f, parseFailure)

	a := ask{epoch: 0x1112, of: f, claimed: 0x2122, forced: true, knowledge: goldenKnowledge, slots: goldenSlots(3, 5460, 1)}
	checkMessage(g, "auth-req", a.append(nil), a, parseAsk)
	v := vote{epoch: 0x1112, current: 0x2122, granted: true, promise: 1350, open: []openVote{{place: goldenA, by: goldenB, epoch: 0x3132}}}
	checkMessage(g, "auth-ack", v.append(nil), v, parseVote)
	v.over, v.open = true, []openVote{}
	checkMessage(g, "auth-ack/lease-over", v.append(nil), v, parseVote)

	failover := func(name string, step manualFailoverStep) {
		m := manualFailoverMessage{step: step, attempt: 0x1112, end: Position{History: 0x21222324, Offset: 0x3132333435}}
		checkMessage(g, "mfstart/"+name, m.append(nil), m, parseManualFailover)
	}
	failover("take", stepTake)
	failover("pause", stepPause)
	failover("paused", stepPaused)
	failover("resume", stepResume)

	migration := func(name string, step moveStep) {
		m := moveMessage{step: step, token: 0x1112131415161718, epoch: 0x2122, over: 0x3132, slots: goldenSlots(3, 100, 1)}
		checkMessage(g, "slotmove/"+name, m.append(nil), m, parseMove)
	}
	migration("want", moveWant)
	migration("given", moveGiven)
	migration("no", moveNo)
	migration("whose", moveWhose)
	migration("yours", moveYours)

	open := openSlotsMessage{goldenVersion, record, openSlots{3: {goldenB, true}, 4: {goldenC, false}, 16383: {goldenB, false}}}
	checkMessage(g, "openslots", open.append(nil), open, parseOpenSlots)
	ack := openSlotsAck{goldenVersion, Version{Boot{5, 6}, 7}}
	checkMessage(g, "openslots-ack", ack.append(nil), ack, parseOpenSlotsAck)
	assigned := assignment{goldenVersion, []slots.Slot{5, 16383}}
	checkMessage(g, "assigned", assigned.append(nil), assigned, parseAssignment)

	checkVotersMessages(g)
	checkPilotMessages(g)
	checkRegionMessages(g)

	for k := kindPing; k < kinds; k++ {
		require.True(t, g.seen[k], "message kind %d (%s) has no golden bytes; add it to this test", k, kindNames[k])
	}
}

// Nodes compare these hashes before they grant a lease or a vote, so every version must compute them the same way.
func TestGoldenHashes(t *testing.T) {
	m := lone(nil)
	withPeer(m, "2", func(r *Record) { r.Claims.Add(1) })
	withPeer(m, "3", func(r *Record) { r.Primary = id40("2") })
	withPeer(m, "4", func(r *Record) {
		r.Claims, r.Incoming, r.TrialOf, r.TrialOver = goldenSlots(2, 3, 1), goldenSlots(3, 3, 1), id40("2"), 102
	})
	m.mergeMember(memberEntry{goldenA, Membership{Version: 2, Forgotten: true}})
	delete(m.members, m.ID()) // its ID and version are random
	m.dirty.digest = true
	k := m.knowledge()
	goldenWire.Check(t, "hash/voters", binary.BigEndian.AppendUint32(nil, k.voters))
	goldenWire.Check(t, "hash/digest", binary.BigEndian.AppendUint64(nil, k.digest))
}

func TestGoldenLeaseUnit(t *testing.T) {
	require.Equal(t, 13500*time.Millisecond, promise(1350).lasts())
}

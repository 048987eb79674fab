package proxy

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/encoding/glob"
	"clusternode/pubsub"
	"clusternode/slots"
)

// This file has a node's part in moving subscriptions, and move.go has the session's. The control command is
//
//	@proxy move STEP FROM SLOTS [KIND NAME]...
//
// FROM has node IDs, and SLOTS has slot numbers, both separated by spaces. An empty SLOTS means all slots of the node.
// The command has no reply. The next mark has its result, which is 0 on a node that does not know the command.

// moveResult is the result of a step. Releases depend on its values, and on those of pubsub.Kind.
type moveResult uint64

const (
	moveFailed moveResult = iota
	moveLater             // the step must be repeated
	moveDone
	movePromoted // like moveDone, for slots that have come in a failover
)

// maxReplayWork bounds the bytes that a replay compares and sends for patterns, because it runs on an event loop.
const maxReplayWork = 32 << 20

// subscriptionKey identifies a subscription on a backend.
type subscriptionKey struct {
	kind pubsub.Kind
	name string
}

type moveRequest struct {
	from  []string
	slots slots.Set
	keys  []subscriptionKey
}

func (m *moveRequest) encode(step string) []byte {
	var numbers []byte
	for slot := range m.slots.All() {
		numbers = append(strconv.AppendInt(numbers, int64(slot), 10), ' ')
	}
	args := [][]byte{[]byte("@proxy"), []byte("move"), []byte(step), []byte(strings.Join(m.from, " ")), numbers}
	for _, key := range m.keys {
		args = append(args, []byte{'0' + byte(key.kind)}, []byte(key.name))
	}
	return encode(args...)
}

// IsMove reports whether a command is for Mover.Execute.
func IsMove(args [][]byte) bool {
	return len(args) >= 5 && string(args[0]) == "@proxy" && string(args[1]) == "move"
}

// maxMoveBytes limits the arguments of a step, which a node keeps between two steps.
const maxMoveBytes = 4 << 20

func parseMove(args [][]byte) (m *moveRequest, ok bool) {
	size := 0
	for _, arg := range args {
		size += len(arg) + 16
	}
	if size > maxMoveBytes || len(args)%2 == 0 {
		return nil, false
	}
	m = &moveRequest{from: strings.Fields(string(args[3]))}
	for word := range strings.FieldsSeq(string(args[4])) {
		n, err := strconv.ParseUint(word, 10, 16)
		if err != nil || n >= slots.Count {
			return nil, false
		}
		m.slots.Add(slots.Slot(n))
	}
	for pair := range slices.Chunk(args[5:], 2) {
		if len(pair[0]) != 1 || pubsub.Kind(pair[0][0]-'0') > pubsub.EventPattern {
			return nil, false
		}
		m.keys = append(m.keys, subscriptionKey{pubsub.Kind(pair[0][0] - '0'), string(pair[1])})
	}
	return m, true
}

// ownedIn reports whether the node owns some of the slots, and whether it owns all.
func (m *moveRequest) ownedIn(t *slots.Table) (some, all bool) {
	if m.slots.Empty() {
		for _, owner := range t.Owned() {
			some = some || owner == t.Myself()
		}
		return some, some
	}
	all = true
	for slot := range m.slots.All() {
		owned := t.Owner(slot) == t.Myself()
		some = some || owned
		all = all && owned
	}
	return some, all
}

// Subscriber is a backend's connection, as a step needs it.
type Subscriber struct {
	Log    *ReplayLog
	Clock  *MoveClock
	Fence  *BusFence
	Table  *slots.Table
	Tenant slots.Tenant
	Member interface {
		Names(pubsub.Kind) []string
		Has(pubsub.Kind, string) bool
		Unsubscribe(pubsub.Kind, []byte) bool
	}
	// CatchUp writes the messages that are queued for the connection.
	CatchUp func()
	// Confirm writes the confirmation of a subscription.
	Confirm func(name string)
	// Send writes a message for a subscription.
	Send func(kind pubsub.Kind, name string, channel, text []byte)
}

// Mover is the state of a backend whose subscriptions move. Only the connection's owner uses it.
type Mover struct {
	result   uint64                     // a moveResult or a moveAge, for the next mark
	former   string                     // follows a moveAge
	arrived  func()                     // ends the move to this node in the MoveClock; nil if there is none
	round    uint64                     // of the fence in progress, or 0
	replayed map[subscriptionKey]uint64 // the last sequence number that the subscription gets from a replay
}

// Replays reports whether a subscription gets a recorded message from a replay, and so must not get it directly.
func (m *Mover) Replays(kind pubsub.Kind, name string, sequence uint64) bool {
	return sequence <= m.replayed[subscriptionKey{kind, name}]
}

// TakeResult returns what the next mark must end with.
func (m *Mover) TakeResult() string {
	result := m.result
	if result == 0 {
		return ""
	}
	text := strings.TrimSuffix(" "+strconv.FormatUint(result, 10)+" "+m.former, " ")
	m.result = 0
	m.former = ""
	return text
}

// EndArrival ends a move to this node, if one is in progress. Call it when the connection closes.
func (m *Mover) EndArrival() {
	if m.arrived != nil {
		m.arrived()
		m.arrived = nil
	}
}

// Execute runs a step.
func (m *Mover) Execute(s *Subscriber, args [][]byte) {
	result := moveFailed
	if r, ok := parseMove(args); ok {
		result = m.step(s, string(args[2]), r)
	}
	m.result = uint64(result)
	m.former = ""
}

func (m *Mover) step(s *Subscriber, name string, r *moveRequest) moveResult {
	switch name {
	case "list":
		return s.list(r)
	case "expect":
		return m.expect(s, r)
	case "fence":
		return m.fence(s)
	case "release":
		return s.release(r)
	case "replay":
		m.EndArrival()
		return m.replay(s, r)
	}
	return moveFailed
}

// list confirms each subscription of one kind.
func (s *Subscriber) list(r *moveRequest) moveResult {
	if len(r.keys) != 1 {
		return moveFailed
	}
	for _, name := range s.Member.Names(r.keys[0].kind) {
		s.Confirm(name)
	}
	return moveDone
}

// fence delivers the messages that other nodes have published so far.
func (m *Mover) fence(s *Subscriber) moveResult {
	if m.round == 0 {
		m.round = s.Fence.request()
	}
	result := s.Fence.result(m.round)
	if result != moveLater {
		m.round = 0
		s.CatchUp()
	}
	return result
}

// expect precedes the subscriptions on the new owner. They get no recorded message until the replay.
func (m *Mover) expect(s *Subscriber, r *moveRequest) moveResult {
	if _, all := r.ownedIn(s.Table); !all {
		return moveLater
	}
	h, ok := s.Log.read(s.Tenant, &r.slots, r.from)
	if !ok {
		return moveFailed
	}
	if m.replayed == nil {
		m.replayed = map[subscriptionKey]uint64{}
	}
	maps.DeleteFunc(m.replayed, func(key subscriptionKey, _ uint64) bool { return !s.Member.Has(key.kind, key.name) })
	for _, key := range r.keys {
		m.replayed[key] = math.MaxUint64
	}
	m.EndArrival()
	m.arrived = s.Clock.arrive(kindsOf(s.Tenant, r.keys))
	if h.promoted {
		return movePromoted
	}
	return moveDone
}

// release ends the subscriptions on the former owner, after its last message.
func (s *Subscriber) release(r *moveRequest) moveResult {
	if some, _ := r.ownedIn(s.Table); some {
		return moveLater
	}
	s.CatchUp()
	s.Clock.note(kindsOf(s.Tenant, r.keys), 0)
	for _, key := range r.keys {
		s.Member.Unsubscribe(key.kind, []byte(key.name))
	}
	return moveDone
}

// replay sends the recorded messages. The subscriptions must exist, so the client's permissions have been checked.
func (m *Mover) replay(s *Subscriber, r *moveRequest) moveResult {
	h, ok := s.Log.read(s.Tenant, &r.slots, r.from)
	if _, all := r.ownedIn(s.Table); !ok || !all {
		return moveFailed
	}
	var patterns []subscriptionKey
	channels := map[string][]subscriptionKey{}
	for _, key := range r.keys {
		if !s.Member.Has(key.kind, key.name) || m.replayed[key] != math.MaxUint64 {
			return moveFailed
		}
		m.replayed[key] = h.last
		if key.kind.IsPattern() {
			patterns = append(patterns, key)
		} else {
			channels[key.name] = append(channels[key.name], key)
		}
	}
	budget := maxReplayWork
	for _, e := range h.entries() {
		for _, key := range channels[string(e.channel)] {
			if receives(key.kind, e.kind) {
				s.Send(key.kind, key.name, e.channel, e.text)
			}
		}
		for _, key := range patterns {
			budget -= len(key.name) + len(e.channel) + 1
			if budget < 0 {
				return moveFailed
			}
			if receives(key.kind, e.kind) && glob.Match([]byte(key.name), e.channel) {
				budget -= entryBytes + len(e.text)
				s.Send(key.kind, key.name, e.channel, e.text)
			}
		}
	}
	return moveDone
}

// receives reports whether a kind of subscription gets a kind of recorded message.
func receives(subscribed, recorded pubsub.Kind) bool {
	switch subscribed {
	case pubsub.Shard:
		return recorded == pubsub.Shard
	case pubsub.Channel, pubsub.Pattern:
		return recorded != pubsub.Shard
	}
	return recorded == pubsub.EventChannel
}

package fanout

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/varint"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A slot that migrates key by key is read on both sides. The source creates no keys in it. So if the source has the
// same keys before and after the round, and the target has none of them, no key was missed or counted twice.

const (
	// maxSplitKeys limits the keys on each side of such a slot, because they are listed under its lock.
	maxSplitKeys = 250_000
	// maxSurvey is how long a primary keeps a survey whose coordinator has disappeared.
	maxSurvey = 10 * time.Minute
)

// position is a point in a primary's replication stream.
type position struct {
	replicationID string
	offset        int64
}

// report is a primary's answer to a survey.
type report struct {
	node             string
	position         position
	whole, importing *slots.Set
	departures       []departure
}

// departure is a slot that migrates key by key, as its source sees it.
type departure struct {
	slot    slots.Slot
	target  string
	hasKeys bool // in the database of the round
}

// survey is what a primary keeps from its report until the end of the round.
type survey struct {
	watch   *watch
	digests map[slots.Slot]uint64 // of the key names in each leaving slot
	release func()                // of the brake
	expiry  *time.Timer
}

func (n *Node) beginSurvey(ctx context.Context, x *core.Ctx, m *message) ([]byte, error) {
	if err := n.checkPrimary(); err != nil {
		return nil, err
	}
	s := &survey{digests: map[slots.Slot]uint64{}, release: func() {}}
	if m.op == opSurveyAndBrake {
		var err error
		if s.release, err = n.brake.hold(ctx); err != nil {
			return nil, err
		}
	}
	s.watch = n.topology.watch()
	r, err := n.report(x, s, m.slots)
	if err != nil {
		s.end(&n.topology)
		return nil, err
	}
	lifetime := maxSurvey
	if deadline, ok := ctx.Deadline(); ok {
		lifetime = min(lifetime, time.Until(deadline))
	}
	stored := make(chan struct{})
	defer close(stored)
	s.expiry = time.AfterFunc(lifetime, func() {
		<-stored
		n.surveys.CompareAndDelete(m.token, s)
		s.end(&n.topology)
	})
	n.surveys.Store(m.token, s)
	return r.encode(), nil
}

func (n *Node) report(x *core.Ctx, s *survey, needed *slots.Set) (*report, error) {
	c, table := *s.watch.start, s.watch.view.Table
	c.narrow(&coverage{primary: n.id(), whole: *needed, staying: *needed, leaving: *needed})
	r := &report{position: n.position(), whole: &c.whole, importing: &c.staying}
	r.importing.Subtract(r.whole)
	for slot := range c.leaving.All() {
		hashes, err := n.hashKeys(x, slot)
		if err != nil {
			return nil, err
		}
		s.digests[slot] = digest(hashes)
		r.departures = append(r.departures, departure{slot, table.Node(table.Migrating(slot)).ID, len(hashes) > 0})
	}
	return r, nil
}

func (n *Node) position() position {
	return position{n.deps.Repl.Identity().ID, n.deps.Repl.Stream.Offset()}
}

func (s *survey) end(t *topology) {
	t.end(s.watch)
	s.release()
}

func (n *Node) endSurvey(token string) {
	if found, ok := n.surveys.LoadAndDelete(token); ok {
		s := found.(*survey)
		s.expiry.Stop()
		s.end(&n.topology)
	}
}

// confirmSurvey checks that the node has kept the slots of m since its report. It returns the hashes of its keys in the
// split slots.
func (n *Node) confirmSurvey(x *core.Ctx, m *message) (answer []byte, err error) {
	found, ok := n.surveys.Load(m.token)
	if !ok {
		return nil, nodeDown(n.id(), "has restarted or waited too long")
	}
	defer n.endSurvey(m.token)
	s, d := found.(*survey), decoder{Reader: varint.Reader{Rest: m.payload}}
	split := d.slots()
	if d.Failed {
		return nil, errMalformed
	}
	for slot := range split.All() {
		hashes, err := n.hashKeys(x, slot)
		if err != nil {
			return nil, err
		}
		if before, leaving := s.digests[slot]; leaving && before != digest(hashes) {
			return nil, slotUnsettled(slot, "is moving to another node")
		}
		for _, h := range hashes {
			answer = binary.BigEndian.AppendUint64(answer, h)
		}
	}
	if err := n.checkPrimary(); err != nil {
		return nil, err
	}
	return answer, n.topology.end(s.watch).check(m.slots, true)
}

// hashKeys returns a hash of each key name in a slot of the client's database. It is the same on all nodes.
func (n *Node) hashKeys(x *core.Ctx, slot slots.Slot) (hashes []uint64, err error) {
	n.deps.Host.Locked(x, slot, func() {
		switch count := x.KS.CountShownIn(x.C.DB, slot); {
		case count > maxSplitKeys:
			err = slotUnsettled(slot, fmt.Sprintf("is migrating key by key and has more than %d keys. Use atomic slot migration", maxSplitKeys))
		case count > 0:
			h := fnv.New64a()
			x.KS.Part(x.C.DB, slot).Each(func(e keyspace.Entry) bool {
				if !e.HasExpire() || e.ExpireAt() >= x.Now {
					h.Reset()
					h.Write(e.Key())
					hashes = append(hashes, h.Sum64())
				}
				return true
			})
		}
	})
	return hashes, err
}

func digest(hashes []uint64) (sum uint64) {
	for _, h := range hashes {
		sum += h
	}
	return sum
}

const errDuplicateKey = temporary("TRYAGAIN A key exists on both the source and the target of a migrating slot. " + fixAdvice)

// checkDisjoint takes the answers of confirmSurvey.
func checkDisjoint(answers [][]byte) error {
	var hashes []uint64
	for _, answer := range answers {
		if len(answer)%8 != 0 {
			return errMalformed
		}
		for h := range slices.Chunk(answer, 8) {
			hashes = append(hashes, binary.BigEndian.Uint64(h))
		}
	}
	slices.Sort(hashes)
	if len(slices.Compact(hashes)) < len(hashes) {
		return errDuplicateKey
	}
	return nil
}

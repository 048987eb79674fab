package cluster

import (
	"encoding/binary"

	"clusternode/internal/sharedstate"
)

// sharedStep is the type of a kindShared message.
type sharedStep byte

const (
	sharedRequest    sharedStep = iota + 1 // to the voters: commit sum as version; id names the change
	sharedWant                             // send the patch from base to sum, from offset on
	sharedGive                             // a piece of it; size is that of the whole patch
	sharedMissing                          // the sender lacks sum
	sharedQuery                            // to the voters; version is that of the sender's document
	sharedLogEnd                           // the answer to query id: round and version
	sharedAskApplied                       // which version has the server applied?
	sharedIsApplied                        // version
	sharedSurvey                           // send an inventory for survey id
	sharedInventory                        // its sum
)

// sharedMessage is the body of kindShared. A step uses only some of the fields.
type sharedMessage struct {
	step                         sharedStep
	gen                          generation // of the sender's document
	id                           uint64
	version, round, offset, size uint64
	sum, base                    sharedstate.Sum
	piece                        []byte
}

// append encodes: step | generation | id 8 | version, round, offset, size: uvarint | sum 32 | base 32 | piece
func (o *sharedMessage) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(o.gen.append(append(b, byte(kindShared), byte(o.step))), o.id)
	for _, n := range [...]uint64{o.version, o.round, o.offset, o.size} {
		b = binary.AppendUvarint(b, n)
	}
	return append(append(append(b, o.sum[:]...), o.base[:]...), o.piece...)
}

func (r *reader) sum() (sum sharedstate.Sum) {
	copy(sum[:], r.take(len(sum)))
	return sum
}

func parseSharedMessage(body []byte) (sharedMessage, error) {
	r := reader{b: body}
	o := sharedMessage{
		step: sharedStep(r.byte()), gen: r.generation(), id: r.u64(), version: r.uvarint(maxCount), round: r.uvarint(maxCount),
		offset: r.uvarint(sharedstate.MaxPatch), size: r.uvarint(sharedstate.MaxPatch), sum: r.sum(), base: r.sum(),
	}
	o.piece = r.take(len(r.b))
	return o, r.end()
}

func (m *Machine) tellShared(to *node, o sharedMessage) {
	if to != nil && to != m.self && to.link {
		o.gen = m.doc.gen
		m.send(to.id, kindShared, o.append(nil))
	}
}

// stepShared leaves unknown steps to newer releases.
func (m *Machine) stepShared(from *node, body []byte) error {
	o, err := parseSharedMessage(body)
	if err != nil {
		return err
	}
	switch o.step {
	case sharedRequest:
		if o.gen != m.doc.gen || o.version <= m.doc.shared.version {
			m.sendDocument(from)
		} else {
			m.takeSharedRequest(from, &o)
		}
	case sharedWant:
		m.givePiece(from, &o)
	case sharedGive, sharedMissing:
		m.takePiece(from, &o)
	case sharedQuery:
		m.answerQuery(from, &o)
	case sharedLogEnd:
		m.takeLogEnd(from, o.id, logEnd{o.gen, o.round, o.version})
	case sharedAskApplied:
		m.tellShared(from, sharedMessage{step: sharedIsApplied, version: m.appliedVersion()})
	case sharedIsApplied:
		if o.gen == m.doc.gen {
			m.takeApplied(from, o.version)
		}
	case sharedSurvey:
		m.takeSurvey(from, o.id)
	case sharedInventory:
		m.takeInventory(from, &o)
	}
	return nil
}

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

func (sh *sharing) tellShared(to *node, o sharedMessage) {
	if to != nil && to != sh.self && to.link {
		o.gen = sh.doc.gen
		sh.send(to.id, kindShared, o.append(nil))
	}
}

// step leaves unknown steps to newer releases.
func (sh *sharing) step(from *node, body []byte) error {
	o, err := parseSharedMessage(body)
	if err != nil {
		return err
	}
	switch o.step {
	case sharedRequest:
		if o.gen != sh.doc.gen || o.version <= sh.doc.shared.version {
			sh.voters.sendDocument(from)
		} else {
			sh.takeSharedRequest(from, &o)
		}
	case sharedWant:
		sh.givePiece(from, &o)
	case sharedGive, sharedMissing:
		sh.takePiece(from, &o)
	case sharedQuery:
		sh.answerQuery(from, &o)
	case sharedLogEnd:
		sh.takeLogEnd(from, o.id, logEnd{o.gen, o.round, o.version})
	case sharedAskApplied:
		sh.tellShared(from, sharedMessage{step: sharedIsApplied, version: sh.appliedVersion()})
	case sharedIsApplied:
		if o.gen == sh.doc.gen {
			sh.takeApplied(from, o.version)
		}
	case sharedSurvey:
		sh.takeSurvey(from, o.id)
	case sharedInventory:
		sh.takeInventory(from, &o)
	}
	return nil
}

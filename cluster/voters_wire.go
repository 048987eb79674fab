package cluster

import (
	"encoding/binary"
	"time"
)

// votersStep is the type of a kindVoters message.
type votersStep byte

const (
	votersPropose  votersStep = iota + 1 // accept gen as the first document
	votersAccept                         // accepted; number is a hash of the sender's members
	votersAbort                          // gen will never be committed
	votersWantCopy                       // number is the stamp of the round
	votersCopy                           // the same, with a votersState
	votersCopied                         // the same; the sender has synced a complete copy
	votersSet                            // CLUSTER VOTERS SET number, if the document still has gen and version
	votersRemove                         // CLUSTER VOTERS REMOVE node, likewise
	votersRegion                         // CLUSTER REGION with the action number and a region, likewise
)

// votersMessage is the body of kindVoters. A step uses only some of the fields.
type votersMessage struct {
	step            votersStep
	gen             generation
	version, number uint64
	node, region    string
	state           votersState
}

// votersState is what a new voter copies from an old one. It learns the records by gossip, and compares their hashes.
type votersState struct {
	knowledge
	currentEpoch, lastVoteEpoch uint64
	leases                      time.Duration // for how long the old voter's answers may still hold
	open                        []openVote
}

// maxLease is the longest promise.
const maxLease = (1<<16 - 1) * promiseUnit

func (o *votersMessage) append(b []byte) []byte {
	b = o.gen.append(append(b, byte(kindVoters), byte(o.step)))
	b = appendID(binary.BigEndian.AppendUint64(binary.AppendUvarint(b, o.version), o.number), o.node)
	if o.step == votersRegion {
		return appendText(b, o.region)
	}
	if o.step != votersCopy {
		return b
	}
	s := &o.state
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, s.voters), s.digest)
	for _, n := range [...]uint64{s.currentEpoch, s.lastVoteEpoch, uint64(min(s.leases, maxLease))} {
		b = binary.AppendUvarint(b, n)
	}
	for i := range s.open {
		b = s.open[i].append(b)
	}
	return b
}

func parseVotersMessage(body []byte) (votersMessage, error) {
	r := reader{b: body}
	o := votersMessage{step: votersStep(r.byte()), gen: r.generation(), version: r.uvarint(maxCount), number: r.u64(), node: r.optionalID()}
	if o.step == votersCopy {
		o.state = votersState{
			knowledge{r.u32(), r.u64()}, r.uvarint(maxEpoch), r.uvarint(maxEpoch), time.Duration(r.uvarint(uint64(maxLease))), r.openVotes(),
		}
	}
	if o.step == votersRegion {
		o.region = r.regionName()
	}
	if o.step > votersRegion { // left to newer releases
		return o, nil
	}
	return o, r.end()
}

func (fv *fixedVoters) tellVoters(to *node, o votersMessage) {
	if to != nil && to != fv.self && to.link {
		fv.send(to.id, kindVoters, o.append(nil))
	}
}

func (fv *fixedVoters) step(from *node, body []byte) error {
	o, err := parseVotersMessage(body)
	if err != nil {
		return err
	}
	switch o.step {
	case votersPropose:
		fv.stepPropose(from, o.gen)
	case votersAccept:
		fv.stepAccept(from, o.gen, o.number)
	case votersAbort:
		if fv.start.accepted == (proposal{o.gen, from.id}) {
			fv.releaseProposal()
		}
	case votersWantCopy:
		fv.giveCopy(from, o.number)
	case votersCopy:
		fv.takeCopy(from, o.number, &o.state)
	case votersCopied:
		if o.number != fv.doc.stamp() {
			fv.sendDocument(from)
		} else {
			from.copied, fv.replan = o.number, true
		}
	case votersSet, votersRemove, votersRegion:
		fv.stepRequest(&o)
	}
	return nil
}

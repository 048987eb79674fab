package cluster

import (
	"encoding/binary"
	"math"
	"strings"
	"unicode"

	"clusternode/internal/autopilot"
	"clusternode/slots"
)

// pilotDocument is the autopilot's part of the cluster document.
type pilotDocument struct {
	on        bool
	formed    bool // every slot has had an owner
	observing bool // the step is only reported
	settled   bool // the leader has found nothing to do for this goal
	filling   bool // see autopilot.State.Filling and fillingMark
	former    formerAddresses
	goal      autopilot.Goal

	serial   uint64 // counts the steps
	step     autopilot.Step
	failures int    // in a row
	paused   string // why, or ""
	waitsFor string
}

const (
	// maxText bounds a sentence in the document or in a message.
	maxText = 1000
	// maxRetiring bounds Goal.Retiring. The size of the document bounds it too.
	maxRetiring = 4096
)

func appendFlags(b []byte, flags ...bool) []byte {
	var bits byte
	for i, set := range flags {
		if set {
			bits |= 1 << i
		}
	}
	return append(b, bits)
}

func (r *reader) flags(flags ...*bool) {
	bits := r.byte()
	for i, flag := range flags {
		*flag = bits&(1<<i) != 0
	}
}

// oneLine makes text safe for logs and INFO, and short enough for the document.
func oneLine(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return ' '
		}
		return c
	}, strings.ToValidUTF8(text[:min(len(text), maxText)], ""))
}

func appendText(b []byte, text string) []byte {
	text = oneLine(text)
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

func (r *reader) text() string { return oneLine(string(r.take(int(r.uvarint(maxText))))) }

func appendSlots(b []byte, set *slots.Set) []byte {
	if ranges := appendRanges(nil, set); len(ranges) < slots.SetBytes {
		return append(binary.AppendUvarint(b, uint64(len(ranges))), ranges...)
	}
	return set.AppendBitmap(binary.AppendUvarint(b, slots.SetBytes))
}

func (r *reader) slots() (set slots.Set) {
	value, parse := r.take(int(r.uvarint(slots.SetBytes))), parseRanges
	if len(value) == slots.SetBytes {
		parse = parseBitmap
	}
	r.bad = r.bad || !parse(value, &set)
	return set
}

func appendGoal(b []byte, g *autopilot.Goal) []byte {
	for _, n := range [...]int{g.Shards, g.Replicas, int(g.Balance), len(g.Retiring)} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	for _, name := range g.Retiring {
		b = appendText(b, name)
	}
	return b
}

func (r *reader) goal() autopilot.Goal {
	g := autopilot.Goal{Shards: int(r.uvarint(slots.Count)), Replicas: int(r.uvarint(autopilot.MaxReplicas)), Balance: autopilot.Balance(r.uvarint(uint64(autopilot.ByLoad)))}
	for range r.uvarint(maxRetiring) {
		g.Retiring = append(g.Retiring, r.text())
	}
	return g
}

// append encodes the part. Only the flags are written while the autopilot is off.
func (p *pilotDocument) append(b []byte) []byte {
	if b = appendFlags(b, p.on, p.formed, p.observing, p.settled); !p.on {
		return b
	}
	b = binary.AppendUvarint(binary.AppendUvarint(appendGoal(b, &p.goal), p.serial), uint64(p.failures))
	b = appendSlots(appendID(appendID(append(b, byte(p.step.Kind)), p.step.Node), p.step.Target), &p.step.Slots)
	return appendText(appendText(appendText(b, p.step.Reason), p.paused), p.waitsFor)
}

func (r *reader) pilotDocument() (p pilotDocument) {
	if r.flags(&p.on, &p.formed, &p.observing, &p.settled); !p.on {
		return p
	}
	p.goal, p.serial, p.failures = r.goal(), r.uvarint(maxCount), int(r.uvarint(maxFailures))
	p.step = autopilot.Step{Kind: autopilot.Kind(r.byte()), Node: r.optionalID(), Target: r.optionalID(), Slots: r.slots(), Reason: r.text()}
	p.paused, p.waitsFor = r.text(), r.text()
	r.bad = r.bad || p.goal.Shards == 0
	return p
}

// pilotRecord is the autopilot's part of a record.
type pilotRecord struct {
	AutopilotConfig
	empty, synced, migrating bool // see announceCondition
	limited, cache           bool // it has a maxmemory; Usage.Cache. Release 0.3.0 sets neither.
}

// encode returns the value of tagAutopilot, or nil if the autopilot is off.
func (p *pilotRecord) encode() []byte {
	if p.Mode == AutopilotOff {
		return nil
	}
	b := appendFlags([]byte{byte(p.Mode)}, p.AcceptDataLoss, p.OpenBus, p.empty, p.synced, p.migrating, p.limited, p.cache)
	return appendGoal(b, &autopilot.Goal{Shards: p.Shards, Replicas: p.Replicas, Balance: p.Balance})
}

func (r *reader) pilotRecord() (p pilotRecord) {
	p.Mode = AutopilotMode(r.uvarint(uint64(AutopilotObserve)))
	r.flags(&p.AcceptDataLoss, &p.OpenBus, &p.empty, &p.synced, &p.migrating, &p.limited, &p.cache)
	g := r.goal()
	p.Shards, p.Replicas, p.Balance = g.Shards, g.Replicas, g.Balance
	r.bad = r.bad || p.Mode == AutopilotOff
	return p
}

// pilotStep is the type of a kindAutopilot message. All but those of pilot_recover.go go to the Raft group.
type pilotStep byte

const (
	pilotUsage  pilotStep = iota + 1 // used, max; number is usageReport.stamp
	pilotCosts                       // slots, costs
	pilotFailed                      // the step with this serial has failed: text
	pilotBarred                      // this voter agrees that the step with this serial can forget its node
	pilotScale                       // goal, if the document still has this version
	pilotPause                       // likewise; text is the reason, or "" to resume

	pilotAskRecovery   // may the sender give up the voters? number is its recoveryStamp
	pilotAgreeRecovery // it may; likewise

	// pilotCompression precedes the pilotUsage of a node with compression. used is Usage.CompressionSaving, and number
	// is 1 for Usage.Compresses.
	pilotCompression
)

// pilotMessage is the body of kindAutopilot.
type pilotMessage struct {
	step      pilotStep
	gen       generation
	number    uint64 // a serial or a version
	used, max int64
	text      string
	goal      autopilot.Goal
	slots     slots.Set
	costs     []int // of each of the slots, to three significant digits
}

func (o *pilotMessage) append(b []byte) []byte {
	b = binary.AppendUvarint(o.gen.append(append(b, byte(kindAutopilot), byte(o.step))), o.number)
	switch o.step {
	case pilotUsage:
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(max(o.used, 0))), uint64(max(o.max, 0)))
	case pilotCompression:
		b = binary.AppendUvarint(b, uint64(max(o.used, 0)))
	case pilotCosts:
		b = appendSlots(b, &o.slots)
		for _, cost := range o.costs {
			b = binary.BigEndian.AppendUint16(b, uint16(math.Float32bits(float32(min(max(cost, 0), maxCost)))>>15))
		}
	case pilotFailed, pilotPause:
		b = appendText(b, o.text)
	case pilotScale:
		b = appendGoal(b, &o.goal)
	}
	return b
}

// maxCost bounds the cost of a slot, so that no sum overflows.
const maxCost = math.MaxInt / (2 * slots.Count)

func parsePilotMessage(body []byte) (pilotMessage, error) {
	r := reader{b: body}
	o := pilotMessage{step: pilotStep(r.byte()), gen: r.generation(), number: r.uvarint(maxCount)}
	switch o.step {
	case pilotUsage:
		o.used, o.max = int64(r.uvarint(maxCount)), int64(r.uvarint(maxCount))
	case pilotCompression:
		o.used = int64(r.uvarint(maxCount))
	case pilotCosts:
		o.slots = r.slots()
		for range o.slots.Len() {
			cost := math.Float32frombits(uint32(r.u16()) << 15)
			r.bad = r.bad || !(cost <= maxCost+1) // also true for NaN
			o.costs = append(o.costs, int(cost))
		}
	case pilotFailed, pilotPause:
		o.text = r.text()
	case pilotScale:
		o.goal = r.goal()
		r.bad = r.bad || o.goal.Shards == 0
	case pilotBarred, pilotAskRecovery, pilotAgreeRecovery:
	default: // left to newer releases
		return o, nil
	}
	return o, r.end()
}

// tellLeader sends a message to the Raft group, of which this node may be a member.
func (ap *pilot) tellLeader(o *pilotMessage) {
	o.gen = ap.doc.gen
	body := o.append(nil)
	for _, s := range ap.doc.voters {
		if n := ap.nodes[s.node]; n == ap.self {
			ap.takePilotMessage(n, o)
		} else if n != nil && n.link {
			ap.send(n.id, kindAutopilot, body)
		}
	}
}

func (ap *pilot) step(from *node, body []byte) error {
	o, err := parsePilotMessage(body)
	if err == nil && o.gen == ap.doc.gen && ap.doc.pilot.on {
		ap.takePilotMessage(from, &o)
	}
	return err
}

func (ap *pilot) takePilotMessage(from *node, o *pilotMessage) {
	switch p := &ap.doc.pilot; o.step {
	case pilotUsage:
		from.usage = usageReport{
			received: true, used: o.used, max: o.max, stamp: o.number, sizesAt: from.usage.sizesAt,
			compression: from.usage.announced,
		}
	case pilotCompression:
		from.usage.announced = compressionReport{on: o.number == 1, saved: o.used}
	case pilotCosts:
		ap.takeSizes(from, o)
		ap.takeCosts(from, o)
	case pilotFailed:
		if o.number == p.serial && ap.failure == "" {
			ap.failure, ap.failedAt = o.text, ap.now
		}
	case pilotBarred:
		if o.number == p.serial {
			from.barredIn = ap.doc.gen.id + p.serial
			ap.voters.planAgain()
		}
	case pilotScale, pilotPause:
		ap.stepPilotRequest(o)
	case pilotAskRecovery:
		ap.answerRecovery(from, o.number)
	case pilotAgreeRecovery:
		ap.takeAgreement(from, o.number)
	}
}

package transfer

import (
	"context"
	"math"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// flow is the source's state of flow control.
type flow struct {
	// streams is set if the target knows CLUSTER SYNCSLOTS SIZES. Such a target also waits for its replicas in ACK,
	// so the source may send at full speed.
	streams   bool
	unmarked  int // bytes sent since the last mark
	confirmed int // the last mark that the target has confirmed

	targetBusy atomic.Bool  // its last confirmation had busySuffix
	throttle   atomic.Int64 // the pause of writes that catchUp asks for, ns
}

const (
	// markBytes is the distance between marks while the source streams, and maxUnconfirmed how many may be in transit.
	markBytes      = 1 << 20
	maxUnconfirmed = 2

	// A target whose own clients send over busyCommands per second appends busySuffix to its confirmations.
	busyCommands = 1000
	busySuffix   = " BUSY"

	// A slot's size is announced from announcedKeys keys on, with at most sizesPerCommand slots in one command.
	announcedKeys   = 24
	sizesPerCommand = 512

	// The target waits for its replicas after replicaBytes of replication stream, so that a fast import does not overflow
	// their output buffers. A replica that is stalled costs replicaPatience each time.
	replicaBytes    = 8 << 20
	replicaPatience = 200 * time.Millisecond
)

// announceSizes tells the target how many keys to expect in database 0. Older releases reply with an error.
func (x *slotSender) announceSizes() error {
	var sizes []string
	for s := range x.m.slots.All() {
		if n := x.s.ks.CountShown(s); n >= announcedKeys {
			sizes = append(sizes, strconv.Itoa(int(s)), strconv.Itoa(n))
		}
	}
	for {
		n := min(len(sizes), 2*sizesPerCommand)
		v, err := x.ask(slices.Concat([]string{"CLUSTER", "SYNCSLOTS", "SIZES"}, sizes[:n]))
		x.flow.streams = err == nil && !v.IsError()
		if sizes = sizes[n:]; len(sizes) == 0 || !x.flow.streams {
			return err
		}
	}
}

// ask sends a command and reads its reply, before readReplies runs.
func (x *slotSender) ask(words []string) (resp.Value, error) {
	if err := x.say(words...); err != nil {
		return resp.Value{}, err
	}
	defer x.s.timeout.Limit(x.nc)()
	v, err := x.nc.ReadReply()
	if err != nil {
		return v, errtext.Phrase("No reply from the target: %s", errtext.Cause(err))
	}
	return v, nil
}

// pieceEnds is called after each piece of the snapshot. A busy source waits for the target and then pauses, which leaves
// time for the clients of both. If neither node is busy, the source sends ahead, so that both work at once.
// It does so too while writes are throttled, which the end of the snapshot relieves.
func (x *slotSender) pieceEnds(busy bool) error {
	if (busy || x.flow.targetBusy.Load()) && x.pause() == 0 || !x.flow.streams {
		return x.awaitAck()
	}
	if x.flow.unmarked < markBytes {
		return nil
	}
	if err := x.mark("ACK"); err != nil {
		return err
	}
	ctx, cancel := x.s.timeout.Context(context.Background())
	defer cancel()
	return x.awaitMark(ctx, x.marks-(maxUnconfirmed-1))
}

// Sizes is CLUSTER SYNCSLOTS SIZES [slot keys ...]. The numbers only size the hash tables, so they may be inexact.
func (s *Slots) Sizes(x *core.Ctx, imp *Import) {
	imp.streams = true
	args := x.Args[3:]
	if len(args)%2 != 0 {
		x.W.Error(resp.ErrSyntax)
		return
	}
	for pair := range slices.Chunk(args, 2) {
		slot, slotErr := strconv.ParseUint(string(pair[0]), 10, 16)
		keys, keysErr := strconv.ParseUint(string(pair[1]), 10, 64)
		if slotErr != nil || keysErr != nil || slot >= slots.Count || !imp.m.slots.Has(slots.Slot(slot)) {
			x.W.Error(resp.ErrSyntax)
			return
		}
		s.ks.ExpectKeys(slots.Slot(slot), uint32(min(keys, math.MaxUint32)))
	}
	if imp.refusal() != "" || imp.finishing.Load() { // releaseImport may have run already
		s.forgetSizes(imp)
	}
	x.W.OK()
}

func (s *Slots) forgetSizes(imp *Import) {
	for slot := range imp.m.slots.All() {
		s.ks.ExpectKeys(slot, 0)
	}
}

// Ack is CLUSTER SYNCSLOTS ACK mark. clientCommands is the rate of commands from other connections, per second.
// The caller holds no lock.
func (s *Slots) Ack(x *core.Ctx, imp *Import, clientCommands float64) {
	if offset := s.repl.Stream.Offset(); offset-imp.awaited >= replicaBytes {
		imp.awaited = offset
		s.host.AwaitReplicas(x, time.Now().Add(replicaPatience))
	}
	if err := s.paceForStandbys(imp); err != nil {
		x.W.Error("ERR " + err.Error())
		return
	}
	suffix := ""
	if imp.streams && clientCommands > busyCommands {
		suffix = busySuffix
	}
	imp.confirm(x, suffix)
}

package transfer

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"clusternode/command"
	"clusternode/internal/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/region"
)

// The target claims the slots only when a standby in each region has their keys, and writes to the slots wait meanwhile.
// So the transfer keeps pace with the target's standbys, and the source lets them catch up before it holds writes.

// standbyLinks is the target's end of replication.
type standbyLinks interface {
	// StandbyOffsets returns the offsets that the responding standbys have acknowledged, by node ID.
	StandbyOffsets() map[string]int64
	// RequestAcks asks the replicas to acknowledge the stream up to an offset.
	RequestAcks(offset int64)
}

const (
	// standbyWindow is how many bytes an import may be ahead of a standby.
	standbyWindow = replicaBytes
	// standbysNear is how long the standbys may need to catch up when writes begin to wait.
	standbysNear = 250 * time.Millisecond

	standbyPoll  = 2 * time.Millisecond
	keptKeysPoll = 10 * time.Millisecond
)

var errStandbysSlow = errtext.Wording("The standbys of the target cannot keep up with its writes. Try again under less load, " +
	"or go on without their region with 'clusternode cluster region HOST:PORT detach NAME'")

// standbyProgress says which standbys lack a part of the stream.
type standbyProgress struct {
	behind  bool   // a standby that responds lacks it
	missing string // a region in which no standby has it, or ""
	coming  bool   // each such region has a standby that responds
}

// progressOf compares the acknowledged offsets of this node's standbys with an offset. Standbys that are detached or have no
// complete copy do not count.
func progressOf(regions *region.Status, acked map[string]int64, offset int64) standbyProgress {
	p := standbyProgress{coming: true}
	counts := func(m region.Member) bool {
		return m.Primary == regions.Self.ID && m.Synced && regions.Distant(m.ID) && m.Region != "" && !slices.Contains(regions.Detached, m.Region)
	}
	best := map[string]int64{} // by region; -1 if no standby responds
	for _, m := range regions.Members {
		if !counts(m) {
			continue
		}
		has, responds := acked[m.ID]
		if !responds {
			has = -1
		}
		p.behind = p.behind || responds && has < offset
		if earlier, known := best[m.Region]; !known || has > earlier {
			best[m.Region] = has
		}
	}
	for name, has := range best {
		if has < offset && (p.coming || has < 0) {
			p.missing = name
		}
		p.coming = p.coming && has >= 0
	}
	return p
}

// awaitProgress waits until done accepts the standbys' progress towards an offset, the import ends, or end has come.
func (s *Slots) awaitProgress(imp *Import, offset int64, end time.Time, done func(standbyProgress) bool) standbyProgress {
	if s.standbys == nil || !s.node.View().Regions().On() {
		return standbyProgress{}
	}
	s.standbys.RequestAcks(s.repl.Stream.Offset())
	for {
		p := progressOf(s.node.View().Regions(), s.standbys.StandbyOffsets(), offset)
		if done(p) || imp.refusal() != "" || time.Now().After(end) || !netx.Sleep(s.stopping, standbyPoll) {
			return p
		}
	}
}

// standbyDeadline ends a wait well before the source gives up, which it does after repl-timeout.
func (s *Slots) standbyDeadline() time.Time { return time.Now().Add(s.timeout.Duration() / 3) }

// paceForStandbys delays a confirmation while a standby that responds is more than standbyWindow behind.
func (s *Slots) paceForStandbys(imp *Import) {
	if offset := s.repl.Stream.Offset(); offset-imp.paced >= markBytes {
		imp.paced = offset
		s.awaitProgress(imp, max(offset-standbyWindow, 0), s.standbyDeadline(), func(p standbyProgress) bool { return !p.behind })
	}
}

// confirmStandbys returns an error unless a standby in each region acknowledges an offset before end.
func (s *Slots) confirmStandbys(imp *Import, offset int64, end time.Time) error {
	p := s.awaitProgress(imp, offset, end, func(p standbyProgress) bool { return p.missing == "" || !p.coming })
	if p.missing == "" {
		return nil
	}
	problem := "does not respond"
	if p.coming {
		problem = "has not received the keys in time"
	}
	return region.Error(fmt.Sprintf("ERR %sthe standby of the target in region '%s', which %s. Try again, or go on without that region with "+
		"'clusternode cluster region HOST:PORT detach %[2]s'", region.WaitPrefix, p.missing, problem))
}

// AwaitStandbys is CLUSTER SYNCSLOTS STANDBYS mark. It is like ACK, but a standby in each region must have everything
// too. The caller holds no lock.
func (s *Slots) AwaitStandbys(x *command.Ctx, imp *Import) {
	if err := s.confirmStandbys(imp, s.repl.Stream.Offset(), s.standbyDeadline()); err != nil {
		x.W.Error(err.Error())
		return
	}
	imp.confirm(x, "")
}

// catchUpStandbys follows catchUp, and returns when the target's standbys are close behind too. Writes go on meanwhile.
func (x *slotSender) catchUpStandbys() error {
	if !x.s.node.View().Regions().On() { // otherwise every member knows the subcommand
		return nil
	}
	for previous := time.Duration(math.MaxInt64); ; {
		began := time.Now()
		ctx, cancel := x.s.timeout.Context(context.Background())
		err := x.confirm(ctx, "STANDBYS")
		cancel()
		took := time.Since(began)
		if err == nil {
			err = x.catchUp()
		}
		switch {
		case err != nil || took < standbysNear:
			return err
		case took < previous/4*3:
			previous = took
		case took < x.s.patience()/2: // they will get no closer, as with a long round trip
			return nil
		default:
			return errStandbysSlow
		}
	}
}

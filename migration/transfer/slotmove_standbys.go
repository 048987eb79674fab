package transfer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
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

// standbyProgress says which standbys lack a part of the stream.
type standbyProgress struct {
	slowest string // the region whose best responding standby lacks the most, or ""
	reached int64  // the offset of that standby
	missing string // a region in which no standby has it, or ""
	coming  bool   // each such region has a standby that responds
}

// guards reports whether a migration from or to a primary waits for m's region, as in region.State.GuardedRegions.
func guards(regions *region.Status, m region.Member, primary string) bool {
	counts := m.Region != "" && !m.Obsolete && !slices.Contains(regions.Detached, m.Region)
	return counts && m.Primary == primary && regions.Distant(m.ID)
}

// progressOf compares the acknowledged offset of this node's best standby in each region with an offset.
// The regions are those in which this node or the source of the import has a standby.
func progressOf(regions *region.Status, source string, acked map[string]int64, offset int64) standbyProgress {
	p := standbyProgress{coming: true}
	best := map[string]int64{} // by region; -1 if no standby with a complete copy responds
	for _, m := range regions.Members {
		own := guards(regions, m, regions.Self.ID)
		if !own && !guards(regions, m, source) {
			continue
		}
		has, responds := acked[m.ID]
		if !own || !responds || !m.Synced {
			has = -1
		}
		if earlier, known := best[m.Region]; !known || has > earlier {
			best[m.Region] = has
		}
	}
	for name, has := range best {
		if has < offset && (p.coming || has < 0) {
			p.missing = name
		}
		p.coming = p.coming && has >= 0
		behind := has >= 0 && has < offset
		if behind && (p.slowest == "" || has < p.reached) {
			p.slowest, p.reached = name, has
		}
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
		p := progressOf(s.node.View().Regions(), imp.m.source, s.standbys.StandbyOffsets(), offset)
		if done(p) || imp.refusal() != "" || time.Now().After(end) || !netx.Sleep(s.stopping, standbyPoll) {
			return p
		}
	}
}

// standbyDeadline ends a wait well before the source gives up, which it does after repl-timeout.
func (s *Slots) standbyDeadline() time.Time { return time.Now().Add(s.timeout.Duration() / 3) }

// paceForStandbys delays a confirmation while the best responding standby of a region is more than standbyWindow behind.
// It returns an error if that standby has come no closer to the end of the stream by the deadline.
func (s *Slots) paceForStandbys(imp *Import) error {
	offset := s.repl.Stream.Offset()
	if offset-imp.paced < markBytes {
		return nil
	}
	imp.paced = offset
	var lag standbyLag
	end := s.standbyDeadline()
	p := s.awaitProgress(imp, max(offset-standbyWindow, 0), end, func(p standbyProgress) bool {
		lag.note(s.repl.Stream.Offset() - p.reached)
		return p.slowest == ""
	})
	if p.slowest == "" || time.Now().Before(end) || lag.shrank() {
		return nil
	}
	return errStandbysSlow(p.slowest)
}

// standbyLag is the first and the last distance of a standby from the end of the stream during a wait, in bytes.
type standbyLag struct{ first, last int64 }

func (l *standbyLag) note(bytes int64) {
	l.first = cmp.Or(l.first, bytes)
	l.last = bytes
}

// shrank reports whether the standby has gained on the stream by at least as much as the import adds before its next wait.
func (l *standbyLag) shrank() bool { return l.first-l.last >= markBytes }

// errStandbysSlow takes the regions of which one is too slow.
func errStandbysSlow(names ...string) error {
	where, name := "", "NAME"
	if len(names) > 0 {
		where = " in region '" + strings.Join(names, "' or '") + "'"
	}
	if len(names) == 1 {
		name = names[0]
	}
	return errtext.Phrase("The standbys of the target%s cannot keep up with its writes. Try again under less load, "+
		"or go on without their region with 'clusternode cluster region HOST:PORT detach %s'", where, name)
}

// guardingRegions returns the regions that an import into a primary waits for.
func guardingRegions(regions *region.Status, primary string) (names []string) {
	for _, m := range regions.Members {
		if guards(regions, m, primary) {
			names = append(names, m.Region)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// confirmStandbys returns an error unless a standby in each region acknowledges an offset before end.
func (s *Slots) confirmStandbys(imp *Import, offset int64, end time.Time) error {
	p := s.awaitProgress(imp, offset, end, func(p standbyProgress) bool { return p.missing == "" || !p.coming })
	if p.missing == "" {
		return nil
	}
	problem := "does not respond or has no complete copy"
	if p.coming {
		problem = "has not received the keys in time"
	}
	return region.Error(fmt.Sprintf("ERR %sthe standby of the target in region '%s', which %s. Try again, or go on without that region with "+
		"'clusternode cluster region HOST:PORT detach %[2]s'", region.WaitPrefix, p.missing, problem))
}

// AwaitStandbys is CLUSTER SYNCSLOTS STANDBYS mark. It is like ACK, but a standby in each region must have everything
// too. The caller holds no lock.
func (s *Slots) AwaitStandbys(x *core.Ctx, imp *Import) {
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
			return errStandbysSlow(guardingRegions(x.s.node.View().Regions(), x.m.target)...)
		}
	}
}

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
)

// markDelay is how long the archive may take to reach a time. An idle shard uploads a mark every 10 seconds by default.
const markDelay = 15 * time.Second

func namesOf(problems []*catalog.ObjectError) (names []string) {
	for _, e := range problems {
		names = append(names, e.Name)
	}
	return names
}

// load reads the catalog and chooses the lineage.
func (r *recovery) load(outline bool) error {
	c, err := catalog.Load(r.ctx, r.cache, catalog.Options{Lineage: r.Lineage, Exclude: namesOf(r.damaged), Outline: outline, At: cmp.Or(r.at, r.Before)})
	if err != nil {
		return err
	}
	r.listed = c.Problems
	r.lineage, err = c.Choose(r.Lineage)
	return err
}

func (r *recovery) plan(at time.Time) (*catalog.Plan, error) {
	if r.choose != nil {
		tenants, err := r.tenantsAt(r.ctx, r.lineage, at)
		if err == nil {
			r.tenant, err = r.choose(tenants)
		}
		if err != nil {
			return nil, err
		}
	}
	set, _ := r.needs(r.lineage)
	return planBySlot(r.ctx, r.lineage, catalog.Request{At: at, Before: r.Before, Slots: set, AcceptStale: r.AcceptStale}, r.SlotTimes)
}

// awaitPlan waits if the time is so recent that its marks may still arrive. It lists the whole lineage only after a
// failure, to find another route or the nearest good points.
func (r *recovery) awaitPlan() (*catalog.Plan, error) {
	wanted := cmp.Or(r.at, r.Before)
	for pause := time.Duration(0); ; {
		if err := r.load(true); err != nil {
			return nil, err
		}
		plan, err := r.plan(r.at)
		var gap *catalog.GapError
		pastEnd := errors.As(err, &gap) && gap.After.IsZero()
		if err == nil && !r.Before.IsZero() { // an owner with pending uploads looks like one that is down
			set, _ := r.needs(r.lineage)
			pastEnd = !r.lineage.Reaches(set, r.Before)
		}
		if !pastEnd || len(r.damaged) > 0 || time.Since(wanted).Abs() > markDelay {
			if gap == nil && !catalog.IsDamage(err) {
				return plan, err
			}
			if err := r.load(false); err != nil {
				return nil, err
			}
			return r.plan(r.at)
		}
		if pause == 0 {
			r.note("Waiting for the archive to reach %s ...", catalog.FormatTime(wanted))
		}
		pause = min(2*pause+50*time.Millisecond, time.Second)
		select {
		case <-time.After(pause):
		case <-r.ctx.Done():
			return nil, errInterrupted
		}
	}
}

// uniqueProblems keeps the first error for each object.
func uniqueProblems(lists ...[]*catalog.ObjectError) []*catalog.ObjectError {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Concat(lists...), func(e *catalog.ObjectError) bool {
		repeated := seen[e.Name]
		seen[e.Name] = true
		return repeated
	})
}

// problems names the first missing and damaged objects, each on a new line.
func (r *recovery) problems() (text string) {
	const most = 10
	all := uniqueProblems(r.damaged, r.listed)
	for _, e := range all[:min(len(all), most)] {
		text += "\n  " + e.Error()
	}
	if len(all) > most {
		text += fmt.Sprintf("\n  and %d more", len(all)-most)
	}
	return text
}

// explain adds the likely cause of an error, and what to do.
func (r *recovery) explain(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w. Set TMPDIR to a directory with enough space", err)
	}
	var gap *catalog.GapError
	if !errors.As(err, &gap) {
		return err
	}
	if gap.Stale {
		err = fmt.Errorf("%w. With --at latest, each slot gets its last good point", err)
	}
	if problems := r.problems(); problems != "" {
		err = fmt.Errorf("%w. These objects are missing or damaged:%s", err, problems)
	}
	return err
}

// tryKeys decrypts the first and the last object of each source, to find a wrong key before a long download.
func (r *recovery) tryKeys(plan *catalog.Plan) (err error) {
	var buf []byte
	for _, s := range plan.Sources {
		for _, p := range slices.Concat(s.Base[:1], s.Stream[max(len(s.Stream)-1, 0):]) {
			if buf, err = r.content(r.ctx, r.cache, buf[:0], p.Name, format.PartSize); err != nil {
				return err
			}
		}
	}
	return nil
}

var errNoIdentity = errors.New("the object is encrypted. Specify its private key with --identity FILE")

// keyError is the error for an object that the identities do not decrypt.
func (r *recovery) keyError(name string) error {
	err := fmt.Errorf("%s: %w. Specify its private key with --identity FILE, which may be repeated if the key was rotated", name, format.ErrKey)
	if len(r.Identities) == 0 {
		err = fmt.Errorf("%s: %w", name, errNoIdentity)
	}
	if at := r.nearestReadable(); !at.IsZero() {
		return fmt.Errorf("%w. The nearest good point without that key is %s", err, catalog.FormatTime(at))
	}
	return fmt.Errorf("%w. No good point was found without that key", err)
}

// nearestReadable returns a point for which tryKeys succeeds, or zero. Listings do not say when a key was rotated, so it
// bisects between the requested time and each end of the archive.
func (r *recovery) nearestReadable() (nearest time.Time) {
	if r.load(false) != nil {
		return nearest
	}
	set, _ := r.needs(r.lineage)
	periods := r.lineage.Periods(set)
	if len(periods) == 0 {
		return nearest
	}
	readable := func(at time.Time) bool {
		plan, err := r.plan(at)
		return err == nil && r.tryKeys(plan) == nil
	}
	last := periods[len(periods)-1].To
	wanted := cmp.Or(r.at, r.Before, last)
	if readable(wanted) && !r.at.IsZero() { // The key was in use only between the objects that tryKeys reads.
		return nearest
	}
	for _, good := range []time.Time{periods[0].From, last} {
		if !readable(good) {
			continue
		}
		for bad := wanted; bad.Sub(good).Abs() > time.Second; {
			if middle := good.Add(bad.Sub(good) / 2).Truncate(time.Millisecond); readable(middle) {
				good = middle
			} else {
				bad = middle
			}
		}
		if wanted.Sub(good).Abs() < wanted.Sub(nearest).Abs() {
			nearest = good
		}
	}
	return nearest
}

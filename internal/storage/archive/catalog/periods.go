package catalog

import (
	"math"
	"slices"
	"time"

	"clusternode/slots"
)

// Period is a time that can be restored, with both ends.
type Period struct{ From, To time.Time }

type interval struct{ from, to int64 }

// Periods returns the times at which all slots of a set can be restored, in order. Between them are gaps.
// A nil set stands for all slots.
func (l *Lineage) Periods(set *slots.Set) (periods []Period) {
	classes := l.classes(set)
	if len(classes) == 0 {
		return nil
	}
	common := []interval{{0, math.MaxInt64}}
	for _, class := range classes {
		common = intersect(common, l.history(class.First).intervals())
	}
	for _, i := range common {
		periods = append(periods, Period{time.UnixMilli(i.from), time.UnixMilli(i.to)})
	}
	return periods
}

// Begins returns the time by which every slot has had a restore point. What Periods lacks after that time is a gap.
func (l *Lineage) Begins() time.Time {
	var latest int64
	for _, class := range l.classes(nil) {
		if good := l.history(class.First).intervals(); len(good) > 0 {
			latest = max(latest, good[0].from)
		}
	}
	return time.UnixMilli(latest)
}

// Reaches reports whether each slot of a set has been recorded at or after a time. A nil set stands for all slots.
func (l *Lineage) Reaches(set *slots.Set, at time.Time) bool {
	for _, class := range l.classes(set) {
		h := l.history(class.First)
		if len(h) == 0 || h[len(h)-1].end < at.UnixMilli() {
			return false
		}
	}
	return true
}

// intervals asks at for each time at which its answer can change.
func (h history) intervals() (good []interval) {
	var times []int64
	for _, t := range h {
		times = append(times, t.start, t.end+1)
		for _, r := range t.runs {
			times = append(times, r.start, r.end+1)
		}
	}
	slices.Sort(times)
	times = slices.Compact(times)
	for i := 0; i+1 < len(times); i++ {
		if _, ok := h.at(times[i]); !ok {
			continue
		}
		if n := len(good); n == 0 || good[n-1].to+1 < times[i] {
			good = append(good, interval{from: times[i]})
		}
		good[len(good)-1].to = times[i+1] - 1
	}
	return good
}

func intersect(a, b []interval) (both []interval) {
	for len(a) > 0 && len(b) > 0 {
		if i := (interval{max(a[0].from, b[0].from), min(a[0].to, b[0].to)}); i.from <= i.to {
			both = append(both, i)
		}
		if a[0].to < b[0].to {
			a = a[1:]
		} else {
			b = b[1:]
		}
	}
	return both
}

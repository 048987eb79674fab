//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
)

// A yardstick is measured like a contender, but has its own ratio and never counts as a peer.
const (
	floorName    = "floor"    // see floorServer
	baselineName = "baseline" // the binary of -baseline
)

var yardsticks = []string{floorName, baselineName}

// Estimate is ours divided by a yardstick.
type Estimate struct {
	Ratio    float64   `json:"ratio"`
	Interval *Interval `json:"interval,omitempty"`
}

// Row is one metric of one case. A section reports the Values of one round, and estimate combines the rounds.
type Row struct {
	Section string             `json:"section"`
	Case    string             `json:"case"`
	Unit    string             `json:"unit"`
	Values  map[string]float64 `json:"values"` // by contender, medians of the rounds
	Ratio   float64            `json:"ratio"`  // ours divided by the best other one
	// Interval is nil if the rounds do not allow one; see pairedRatio.
	Interval *Interval `json:"interval,omitempty"`
	// Less says that smaller is better.
	Less bool `json:"smaller_is_better"`
	// Single rows have no ratio, because the benchmark chose the value or it may be near zero.
	Single bool `json:"single,omitempty"`
	// Load is the largest share of a CPU that the load generator used for any contender; 0 where it does not matter.
	Load float64 `json:"load_share,omitempty"`
	// Rounds has the value of each round, by contender or variant. Reports of versions up to 0.3.0 lack it.
	Rounds map[string][]float64 `json:"rounds,omitempty"`
	// Yardsticks has the ratios to the floor and the baseline, where they were measured.
	Yardsticks map[string]Estimate `json:"yardsticks,omitempty"`
}

// against returns the row with the ratio to a yardstick in place of that to the peers. It is 0 if there is none.
func (row Row) against(yardstick string) Row {
	row.Ratio = row.Yardsticks[yardstick].Ratio
	row.Interval = row.Yardsticks[yardstick].Interval
	return row
}

func (row Row) sameMetric(other Row) bool {
	return row.Section == other.Section && row.Case == other.Case && row.Unit == other.Unit
}

// estimate computes Values, Ratio and Interval from Rounds. The ratio and each end of the interval are the least
// favorable among all peers and their variants, so a win is a win against each of them.
func (row *Row) estimate(ours string) {
	worse := func(a, b float64) float64 {
		if row.Less {
			return max(a, b)
		}
		return min(a, b)
	}
	row.Values = map[string]float64{}
	row.Yardsticks = map[string]Estimate{}
	first := true
	for variant, rounds := range row.Rounds {
		name, _, _ := strings.Cut(variant, variantMark)
		value := median(rounds)
		if old, ok := row.Values[name]; !ok || worse(old, value) == old {
			row.Values[name] = value
		}
		if row.Single || name == ours || value == 0 {
			continue
		}
		ratio, interval := pairedRatio(row.Rounds[ours], rounds)
		if slices.Contains(yardsticks, name) {
			row.Yardsticks[name] = Estimate{ratio, interval}
			continue
		}
		if first {
			row.Ratio, row.Interval = ratio, interval
			first = false
		}
		row.Ratio = worse(row.Ratio, ratio)
		if row.Interval == nil || interval == nil {
			row.Interval = nil
			continue
		}
		row.Interval = &Interval{Low: worse(row.Interval.Low, interval.Low), High: worse(row.Interval.High, interval.High)}
	}
}

const (
	win  = "win"
	loss = "loss"
)

// verdict returns win or loss if the interval excludes 1, and otherwise "".
func (row Row) verdict() string {
	if row.Interval == nil || row.Interval.Low <= 1 && row.Interval.High >= 1 {
		return ""
	}
	if smaller := row.Interval.High < 1; smaller == row.Less {
		return win
	}
	return loss
}

// generatorLimited reports that the row is a rate, and that the fastest server may be capable of more.
func (row Row) generatorLimited() bool { return !row.Less && row.Load > 0.95 }

// comparison formats the ratio, the interval and the verdict for the terminal.
func (row Row) comparison() string {
	switch {
	case row.Single:
		return "-"
	case row.Interval == nil:
		return fmt.Sprintf("%.3f", row.Ratio)
	}
	return strings.TrimSpace(fmt.Sprintf("%.3f (%.3f-%.3f) %s", row.Ratio, row.Interval.Low, row.Interval.High, row.verdict()))
}

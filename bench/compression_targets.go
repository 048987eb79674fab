//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
)

// A compressionGoal is what a row must achieve. The zero value asks for nothing.
type compressionGoal struct {
	text string
	met  func(Row) bool
}

// compressionTarget ties a goal to a row of the report, whose estimate exists only after the last round.
type compressionTarget struct {
	row  Row
	goal compressionGoal
}

// judged is the number that a goal is about: the ratio, or the only value of a row that has none.
func judged(row Row) float64 {
	if row.Single {
		return largest(row.Values)
	}
	return row.Ratio
}

func atMost(limit float64) compressionGoal {
	return compressionGoal{fmt.Sprint("at most ", limit), func(row Row) bool { return judged(row) <= limit }}
}

func atLeast(limit float64) compressionGoal {
	return compressionGoal{fmt.Sprint("at least ", limit), func(row Row) bool { return judged(row) >= limit }}
}

var (
	aboveOne = compressionGoal{"above 1", func(row Row) bool { return row.Ratio > 1 }}
	noLoss   = compressionGoal{"not a loss", func(row Row) bool {
		if row.Interval == nil { // too few rounds to tell a loss from noise
			return row.Ratio <= 1
		}
		return row.verdict() != loss
	}}
)

// add records one round of a row.
func (c *compressionRun) add(row Row, goal compressionGoal) {
	c.report.add(row)
	known := slices.ContainsFunc(c.targets, func(t compressionTarget) bool { return t.row.sameMetric(row) })
	if goal.met != nil && !known {
		c.targets = append(c.targets, compressionTarget{row, goal})
	}
}

// judge prints each target with its result. It returns an error if one was missed or a measurement failed.
func (c *compressionRun) judge() error {
	var missed, failed error
	fmt.Fprintln(c.report.out, "\ntargets")
	for _, t := range c.targets {
		row := c.report.Rows[slices.IndexFunc(c.report.Rows, t.row.sameMetric)]
		verdict := "met"
		if !t.goal.met(row) {
			verdict = "MISSED"
			missed = errMissed
		}
		fmt.Fprintf(c.report.out, "  %-6s %7.3f  %-12s  %s: %s\n",
			verdict, judged(row), t.goal.text, row.Section, row.Case)
	}
	if n := len(c.report.Failures); n > 0 {
		failed = fmt.Errorf("%d measurements failed", n)
	}
	return errors.Join(missed, failed)
}

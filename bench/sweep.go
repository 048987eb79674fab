//go:build linux

package main

import (
	_ "embed"
	"fmt"
	"strconv"
	"strings"

	"clusternode/bench/load"
)

// sweepText lists the commands of the sweep, and describes its own format.
//
//go:embed sweep.txt
var sweepText string

const sweepPipeline = 12

// sweepFamily is the commands of one data type.
type sweepFamily struct {
	setup    []string
	commands []string
}

func sweepFamilies() []sweepFamily {
	var out []sweepFamily
	for block := range strings.SplitSeq(sweepText, "\n\n") {
		var f sweepFamily
		for line := range strings.SplitSeq(strings.TrimSpace(block), "\n") {
			if setup, ok := strings.CutPrefix(line, "> "); ok {
				f.setup = append(f.setup, setup)
			} else if !strings.HasPrefix(line, "#") {
				f.commands = append(f.commands, line)
			}
		}
		if len(f.commands) > 0 {
			out = append(out, f)
		}
	}
	return out
}

// sweepShape is a number of keys, and of elements in each.
type sweepShape struct{ keys, elements uint64 }

var sweepShapes = []sweepShape{{1000, 20}, {20, 1000}}

// expand replaces the variables of sweep.txt with the numbers of load.Pattern.
func (sh sweepShape) expand(line string, setup bool) string {
	key, element := fmt.Sprintf("{%d+}", sh.keys), fmt.Sprintf("{%d}", sh.elements)
	if setup {
		key, element = fmt.Sprintf("{%d/%d+}", sh.keys, sh.elements), fmt.Sprintf("{%d+}", sh.elements)
	}
	return strings.NewReplacer("$K", key, "$E", element, "$V", strings.Repeat("v", 20)).Replace(line)
}

// sweep measures the server's CPU time for nearly every data command, to find outliers.
func (c *config) sweep() error {
	rs, err := startAll(c.contenders)
	if err != nil {
		return err
	}
	defer killAll(rs)
	for _, family := range sweepFamilies() {
		for _, shape := range sweepShapes {
			if err := c.sweepFamily(rs, family, shape); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *config) sweepFamily(rs []*running, family sweepFamily, shape sweepShape) error {
	var fillings []filling
	for _, line := range family.setup {
		fillings = append(fillings, filling{shape.keys * shape.elements, strings.Fields(shape.expand(line, true))})
	}
	stored := false
	for _, line := range family.commands {
		name := line + " (" + strconv.FormatUint(shape.elements, 10) + ")"
		if !c.only.MatchString(name) {
			continue
		}
		plan := load.Plan{Conns: 4, Pipeline: sweepPipeline, Fill: sequenceOf(shape.expand(line, false))}
		for _, r := range rs {
			if !stored {
				if err := r.store(fillings); err != nil {
					return err
				}
			}
		}
		stored = true
		s, err := c.alternate(sidesOf(rs, plan), c.each/8, 0)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		c.report.add(Row{Section: "sweep: server CPU", Case: name, Unit: "us", Values: s["server CPU"], Less: true})
	}
	return nil
}

package aggregate

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/encoding/argscan"
)

// Limits of one pipeline.
const (
	maxSteps      = 1000
	maxProperties = 10_000 // of a row, and in a list of arguments
)

// Steps collects the steps of a command. Its zero value has none.
type Steps struct{ list []step }

// A step adds itself to a plan. later has the steps that follow it.
type step interface {
	plan(p *planner, later []step) error
}

type (
	loadStep struct {
		all    bool
		fields []loadedField
	}
	loadedField struct{ name, as string }
	applyStep   struct{ expression, as string }
	filterStep  struct{ expression string }
	groupStep   struct {
		properties []string
		reducers   []reduceCall
	}
	reduceCall struct {
		name, as string
		args     []string
	}
	sortStep struct {
		by  []sortProperty
		max int // 0 if there is no MAX
	}
	sortProperty struct {
		name       string
		descending bool
	}
	limitStep struct{ offset, count int }
)

// Parse adds the step that starts at args[0], and returns the number of its arguments. That is 0 if
// args[0] does not name a step.
func (s *Steps) Parse(args [][]byte) (used int, err error) {
	if len(args) == 0 {
		return 0, nil
	}
	a := arguments{step: strings.ToUpper(clip(string(args[0])))}
	a.Rest = args[1:]
	var next step
	switch a.step {
	case "LOAD":
		next = a.load()
	case "APPLY":
		expression := a.next()
		next = applyStep{expression, a.alias(expression)}
	case "FILTER":
		next = filterStep{a.next()}
	case "GROUPBY":
		next = a.group()
	case "SORTBY":
		next = a.sort()
	case "LIMIT":
		next = limitStep{a.count(), a.count()}
	default:
		return 0, nil
	}
	if len(s.list) == maxSteps {
		a.fail(fmt.Sprintf("a pipeline can have at most %d steps", maxSteps))
	}
	if a.Err != nil {
		return 0, a.Err
	}
	s.add(next)
	return len(args) - len(a.Rest), nil
}

// add appends a step. As in Redis, the first SORTBY takes effect before a LIMIT directly ahead of it.
func (s *Steps) add(next step) {
	s.list = append(s.list, next)
	n := len(s.list)
	swap := is[sortStep](next) && n > 1 && is[limitStep](s.list[n-2])
	for i := n - 3; swap && i >= 0 && !is[groupStep](s.list[i]); i-- {
		swap = !is[sortStep](s.list[i])
	}
	if swap {
		s.list[n-2], s.list[n-1] = next, s.list[n-2]
	}
}

func is[T step](s step) bool {
	_, ok := s.(T)
	return ok
}

// clip shortens the user's text for an error message.
func clip(s string) string { return s[:min(len(s), 64)] }

// arguments reads the arguments of one step. It has none left after its first error.
type arguments struct {
	argscan.Scanner[[]byte]
	step string
}

func badArguments(name, reason string) error {
	return fmt.Errorf("%s for %s: %s", "Bad arguments", clip(name), reason)
}

func (a *arguments) fail(reason string) { a.Fail(badArguments(a.step, reason)) }

func (a *arguments) next() string {
	return a.Next(func() { a.fail("Expected an argument, but none provided") })
}

// count reads a number. It caps that, so that the sum of two cannot overflow.
func (a *arguments) count() int {
	arg := a.next()
	n, err := strconv.ParseUint(arg, 10, 64)
	if err != nil {
		a.fail("`" + clip(arg) + "` is not an integer of at least 0")
		return 0
	}
	return int(min(n, math.MaxInt/4))
}

// list reads a count and that many arguments.
func (a *arguments) list() []string {
	n := a.count()
	if n > maxProperties {
		a.fail(fmt.Sprintf("a list can have at most %d arguments", maxProperties))
	}
	var list []string
	for len(list) < n && a.Err == nil {
		list = append(list, a.next())
	}
	return list
}

func (a *arguments) alias(otherwise string) string {
	if a.Accept("AS") {
		return a.next()
	}
	return otherwise
}

func bare(property string) string { return strings.TrimPrefix(property, "@") }

func (a *arguments) load() loadStep {
	if a.Accept("*") {
		return loadStep{all: true}
	}
	if len(a.Rest) > 0 && strings.Trim(string(a.Rest[0]), "0123456789") != "" {
		a.fail("Expected number of fields or `*`")
	}
	var s loadStep
	for list := a.list(); len(list) > 0; list = list[1:] {
		f := loadedField{bare(list[0]), bare(list[0])}
		if len(list) > 1 && strings.EqualFold(list[1], "AS") {
			if len(list) == 2 {
				a.fail("AS needs a name, and the count includes both")
				break
			}
			f.as, list = list[2], list[2:]
		}
		s.fields = append(s.fields, f)
	}
	return s
}

func (a *arguments) group() groupStep {
	s := groupStep{properties: a.list()}
	for _, property := range s.properties {
		if !strings.HasPrefix(property, "@") {
			a.fail("Unknown property `" + clip(property) + "`. Did you mean `@" + clip(property) + "`?")
		}
	}
	for a.Accept("REDUCE") {
		call := reduceCall{name: strings.ToUpper(a.next())}
		a.step = call.name
		call.args = a.list()
		generated := strings.ReplaceAll(call.name+strings.Join(call.args, ","), "@", "")
		call.as = a.alias("__generated_alias" + strings.ToLower(generated))
		s.reducers = append(s.reducers, call)
	}
	return s
}

func (a *arguments) sort() sortStep {
	var s sortStep
	for _, arg := range a.list() {
		descending, isDirection := parseDirection(arg)
		switch {
		case strings.HasPrefix(arg, "@"), strings.HasPrefix(arg, "$"):
			s.by = append(s.by, sortProperty{name: arg})
		case isDirection && len(s.by) > 0:
			s.by[len(s.by)-1].descending = descending
		default:
			a.fail("Missing prefix: name requires '@' prefix, JSON path require '$' prefix, got: " + clip(arg) + " in SORTBY")
		}
	}
	if a.Accept("MAX") {
		s.max = a.count()
	}
	return s
}

func parseDirection(arg string) (descending, ok bool) {
	descending = strings.EqualFold(arg, "DESC")
	return descending, descending || strings.EqualFold(arg, "ASC")
}

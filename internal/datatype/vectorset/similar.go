package vectorset

import (
	"fmt"
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/vecfilter"
)

// query has the options of VSIM.
type query struct {
	count, ef          int
	filterEF           int
	epsilon            float64
	filter             []byte // nil without FILTER
	scores, attributes bool
	exact              bool
}

const (
	effortPerResult = 100 // the default of FILTER-EF, for each of COUNT

	// A filter may take freeSteps for each element, and maxSteps beyond those in one search.
	freeSteps = 256
	maxSteps  = 1 << 26
)

// parseQuery returns an error text for invalid options.
func parseQuery(args [][]byte) (q query, problem string) {
	q = query{count: defaultCount, ef: defaultSearchEF, epsilon: 1}
	for ; len(args) > 0; args = args[1:] {
		switch option := args[0]; {
		case is(option, "WITHSCORES"):
			q.scores = true
		case is(option, "WITHATTRIBS"):
			q.attributes = true
		case is(option, "TRUTH"):
			q.exact = true
		case is(option, "NOTHREAD"): // a slow search leaves the event loop regardless
		case len(args) == 1:
			return q, errQuerySyntax
		default:
			args = args[1:]
			if problem = q.setOption(option, args[0]); problem != "" {
				return q, problem
			}
		}
	}
	q.count = min(q.count, math.MaxUint32)
	q.ef = max(q.ef, q.count)
	if q.filterEF == 0 {
		q.filterEF = q.count * effortPerResult
	}
	return q, ""
}

const errQuerySyntax = "ERR syntax error in VSIM command"

func (q *query) setOption(option, value []byte) (problem string) {
	ok := true
	switch {
	case is(option, "COUNT"):
		q.count, ok = intBetween(value, 1, math.MaxInt)
		problem = "ERR invalid COUNT"
	case is(option, "EF"):
		q.ef, ok = intBetween(value, 1, maxEF)
		problem = "ERR invalid EF"
	case is(option, "FILTER-EF"):
		q.filterEF, ok = intBetween(value, 1, math.MaxInt)
		problem = "ERR invalid FILTER-EF"
	case is(option, "EPSILON"):
		q.epsilon, ok = parseDouble(value)
		ok, problem = ok && q.epsilon > 0, "ERR invalid EPSILON"
	case is(option, "FILTER"):
		q.filter = append([]byte{}, value...)
	default:
		return errQuerySyntax
	}
	if ok {
		return ""
	}
	return problem
}

// cutTarget returns the vector that VSIM searches for, and the arguments after it, or an error text.
func (s *set) cutTarget(args [][]byte) (v vector, rest [][]byte, problem string) {
	if is(args[0], "ELE") {
		e, found := s.find(args[1])
		if !found {
			return nil, nil, "ERR element not found in set"
		}
		return s.quantize(s.restore(s.vectors.At(e))), args[2:], ""
	}
	given, rest, ok := cutVector(args)
	var x []float32
	if ok {
		x = given.floats()
	}
	switch {
	case x == nil:
		return nil, nil, errVector
	case len(x) == int(s.inputDim):
		x = project(s.matrix(), x)
	case len(x) != int(s.dim) && s.inputDim > 0:
		return nil, nil, errInputDimension(len(x), s)
	case len(x) != int(s.dim):
		return nil, nil, errDimension(len(x), s)
	}
	return s.quantize(x), rest, ""
}

func vsim(c *core.Ctx) {
	s, ok := readSet(c)
	if s == nil {
		if ok {
			c.W.Array(0)
		}
		return
	}
	target, options, problem := s.cutTarget(c.Args[2:])
	var q query
	if problem == "" {
		q, problem = parseQuery(options)
	}
	if problem != "" {
		c.W.Error(problem)
		return
	}
	r := s.newSearcher(target)
	defer r.release()
	found, err := r.run(&q)
	if err != nil {
		replyError(c, err)
		return
	}
	s.replyMatches(c, found, q.scores, q.attributes)
}

var errExpensiveFilter = fmt.Errorf("the FILTER expression needs more than %d steps: simplify it, or search fewer elements", maxSteps)

func (r *searcher) run(q *query) (found []match, err error) {
	steps := 0
	if q.filter != nil {
		filter, err := vecfilter.Compile(q.filter)
		if err != nil {
			return nil, err
		}
		r.search.Effort = q.filterEF
		r.search.Accept = func(e element) bool {
			_, attributes := r.describe(e)
			if len(attributes) == 0 || steps > maxSteps {
				return false
			}
			matches, taken := filter.Match(attributes, maxSteps)
			if steps += max(taken-freeSteps, 0); steps > maxSteps {
				r.search.Effort = 0
			}
			return matches
		}
	}
	if q.exact {
		found = r.scan(q.count)
	} else {
		found = r.nearest(q.count, q.ef)
	}
	if steps > maxSteps {
		return nil, errExpensiveFilter
	}
	for len(found) > 0 && float64(found[len(found)-1].Distance())/2 > q.epsilon {
		found = found[:len(found)-1]
	}
	return found, nil
}

// replyMatches replies names, in RESP3 as the keys of a map if something comes with them.
func (s *set) replyMatches(c *core.Ctx, found []match, scores, attributes bool) {
	switch {
	case scores && attributes && c.W.Proto == 2:
		c.W.Array(3 * len(found))
	case scores || attributes:
		c.W.Map(len(found))
	default:
		c.W.Array(len(found))
	}
	for _, m := range found {
		name, text := s.describe(m.Node())
		c.W.Bulk(name)
		if scores && attributes && c.W.Proto == 3 {
			c.W.Array(2)
		}
		if scores {
			c.W.Double(similarity(m.Distance()))
		}
		if attributes {
			replyAttributes(c, text)
		}
	}
}

func replyAttributes(c *core.Ctx, attributes []byte) {
	if len(attributes) == 0 {
		c.W.Null()
		return
	}
	c.W.Bulk(attributes)
}

package request

import (
	"strconv"
	"strings"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/query"
)

// Hybrid is FT.HYBRID. Its Common describes the SEARCH clause.
type Hybrid struct {
	Common
	TextScoreAs string
	Similarity  Similarity
	Combine     Combine
	Steps       aggregate.Steps
	// Loaded holds the arguments of the LOAD steps.
	Loaded []string
	Cursor *WithCursor
}

// Similarity is the VSIM clause.
type Similarity struct {
	Field   string
	Vector  string // a parameter's name after $, or the vector itself
	ScoreAs string

	K, EFRuntime    int // K is 0 with RANGE
	Radius, Epsilon float64

	Filter    string
	Policy    query.Policy
	BatchSize int
}

// Combine is the COMBINE clause.
type Combine struct {
	Linear      bool
	Window      int
	Constant    float64
	Alpha, Beta float64
	ScoreAs     string
}

// ParseHybrid parses the arguments of FT.HYBRID after the index.
func ParseHybrid(args [][]byte) (*Hybrid, error) {
	s := scan(args, "")
	r := &Hybrid{
		Similarity: Similarity{K: 10, Filter: "*"},
		Combine:    Combine{Window: 20, Constant: 60, Alpha: 0.3, Beta: 0.7},
	}
	s.accept("2") // some clients send the number of subqueries
	s.expect("SEARCH")
	r.Query = s.text()
	for s.more() && !s.At("VSIM") {
		if s.accept("YIELD_SCORE_AS") {
			r.TextScoreAs = s.text()
		} else {
			r.option(s)
		}
	}
	s.expect("VSIM")
	r.Similarity.parse(s)
	limited := false
	for s.more() {
		before := *s
		switch {
		case s.accept("COMBINE"):
			r.Combine.parse(s)
		case s.accept("NOSORT"): // permits any order
		case s.accept("WITHCURSOR"):
			r.Cursor = parseWithCursor(s)
		case s.step(&r.Steps):
			limited = limited || before.At("LIMIT")
			if before.accept("LOAD") {
				for len(before.Rest) > len(s.Rest) {
					r.Loaded = append(r.Loaded, strings.TrimPrefix(before.text(), "@"))
				}
			}
		case s.At("PARAMS"), s.At("TIMEOUT"), s.At("DIALECT"), s.At("FORMAT"), s.At("EXPLAINSCORE"):
			r.option(s)
		default:
			s.fail("%s: Unknown argument", s.name())
		}
	}
	if !limited && r.Cursor == nil {
		s.Rest = [][]byte{[]byte("LIMIT"), []byte("0"), []byte(strconv.Itoa(DefaultLimit))}
		s.step(&r.Steps)
	}
	return r, s.Err
}

func (v *Similarity) parse(s *scanner) {
	v.Field = strings.TrimPrefix(s.text(), "@")
	v.Vector = s.text()
	switch {
	case s.accept("KNN"):
		s.counted(func() { v.knnOption(s) })
	case s.accept("RANGE"):
		v.K = 0
		v.Radius = -1
		s.counted(func() { v.rangeOption(s) })
		if v.Radius < 0 {
			s.fail("Missing required argument RADIUS")
		}
	}
	for filtered := false; ; {
		switch {
		case s.accept("YIELD_SCORE_AS"):
			v.ScoreAs = s.text()
		case !filtered && s.accept("FILTER"): // a second FILTER is a step of the pipeline
			filtered = true
			v.filter(s)
		case v.policyOption(s):
		default:
			return
		}
	}
}

func (v *Similarity) knnOption(s *scanner) {
	switch {
	case s.accept("K"):
		v.K = s.integer(1)
	case s.accept("EF_RUNTIME"):
		s.prefixing("Invalid EF_RUNTIME value", func() { v.EFRuntime = s.integer(1) })
	case s.accept("SHARD_K_RATIO"): // permits shards to return fewer than K, which they never do
		s.prefixing("Invalid shard k ratio value", func() {
			if ratio := s.number(); ratio <= 0 || ratio > 1 {
				s.bad("must be greater than 0 and at most 1")
			}
		})
	case s.accept("YIELD_SCORE_AS"):
		v.ScoreAs = s.text()
	default:
		s.unknownIn("KNN")
	}
}

func (v *Similarity) rangeOption(s *scanner) {
	switch {
	case s.accept("RADIUS"):
		s.prefixing("Invalid RADIUS value", func() { v.Radius = s.nonNegative() })
	case s.accept("EPSILON"):
		s.prefixing("Invalid EPSILON value", func() { v.Epsilon = s.nonNegative() })
	case s.accept("YIELD_SCORE_AS"):
		v.ScoreAs = s.text()
	default:
		s.unknownIn("RANGE")
	}
}

// filter consumes the arguments of FILTER, which may begin with their count.
func (v *Similarity) filter(s *scanner) {
	if !s.atInteger() {
		v.Filter = s.text()
		return
	}
	s.counted(func() {
		v.Filter = s.text()
		for v.policyOption(s) {
		}
		s.unknown()
	})
}

func (v *Similarity) policyOption(s *scanner) bool {
	switch {
	case s.accept("BATCH_SIZE"):
		v.BatchSize = s.integer(1)
	case !s.accept("POLICY"):
		return false
	case s.accept("ADHOC"), s.accept("ADHOC_BF"):
		v.Policy = query.Scan
	case s.accept("BATCHES"):
		v.Policy = query.Graph
	default:
		s.bad("must be ADHOC or BATCHES")
	}
	return true
}

func (c *Combine) parse(s *scanner) {
	c.Linear = s.accept("LINEAR")
	if !c.Linear && !s.accept("RRF") {
		s.fail("COMBINE: Invalid value for argument: %s is not supported. Use RRF or LINEAR", s.name())
	}
	if s.atInteger() {
		s.counted(func() { c.option(s) })
	}
	if s.accept("YIELD_SCORE_AS") {
		s.prefixing("Missing argument value for YIELD_SCORE_AS", func() { c.ScoreAs = s.text() })
	}
}

func (c *Combine) option(s *scanner) {
	switch {
	case s.accept("WINDOW"):
		c.Window = s.integer(1)
	case s.accept("YIELD_SCORE_AS"):
		c.ScoreAs = s.text()
	case !c.Linear && s.accept("CONSTANT"):
		c.Constant = s.nonNegative()
	case c.Linear && s.accept("ALPHA"):
		c.Alpha = s.number()
	case c.Linear && s.accept("BETA"):
		c.Beta = s.number()
	default:
		s.unknown()
	}
}

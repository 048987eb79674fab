package request

import (
	"strconv"
	"time"

	"clusternode/internal/search/aggregate"
)

// Aggregate is FT.AGGREGATE.
type Aggregate struct {
	Common
	AddScores    bool
	WithSortKeys bool
	Steps        aggregate.Steps
	Cursor       *WithCursor
}

// WithCursor is the option WITHCURSOR.
type WithCursor struct {
	Count   int           // 0 means the default
	MaxIdle time.Duration // 0 means the default
}

// ParseAggregate parses the arguments of FT.AGGREGATE after the index.
func ParseAggregate(args [][]byte) (*Aggregate, error) {
	s := scan(args, "the query")
	r := &Aggregate{}
	r.Query = s.text()
	for s.more() {
		switch {
		case s.accept("ADDSCORES"):
			r.AddScores = true
		case s.accept("WITHSORTKEYS"):
			r.WithSortKeys = true
		case s.accept("WITHCURSOR"):
			r.Cursor = parseWithCursor(s)
		case s.step(&r.Steps):
		default:
			s.refuse("FT.AGGREGATE", "RETURN", "SUMMARIZE", "HIGHLIGHT")
			r.option(s)
		}
	}
	return r, s.Err
}

// step consumes a step of a pipeline, and reports whether there was one.
func (s *scanner) step(steps *aggregate.Steps) bool {
	used, err := steps.Parse(s.Rest)
	if err != nil {
		s.fail("%w", err)
		return true
	}
	s.Rest = s.Rest[used:]
	return used > 0
}

func parseWithCursor(s *scanner) *WithCursor {
	o := &WithCursor{}
	for {
		switch {
		case s.accept("COUNT"):
			o.Count = s.integer(1)
		case s.accept("MAXIDLE"):
			o.MaxIdle = s.milliseconds(0)
		default:
			return o
		}
	}
}

// Cursor is FT.CURSOR.
type Cursor struct {
	Delete bool
	Index  string
	ID     uint64
	Count  int // 0 means as many as before
}

// ParseCursor parses the arguments of FT.CURSOR, from the subcommand on.
func ParseCursor(args [][]byte) (Cursor, error) {
	s := scan(args, "")
	r := Cursor{Delete: s.accept("DEL")}
	if !r.Delete && !s.accept("READ") {
		s.fail("FT.CURSOR %s is not supported. Use READ or DEL", s.name())
	}
	r.Index = s.text()
	id, err := strconv.ParseUint(s.text(), 10, 64)
	if err != nil {
		s.fail("Bad cursor ID")
	}
	r.ID = id
	if !r.Delete && s.accept("COUNT") {
		r.Count = s.integer(0)
	}
	s.unknown()
	return r, s.Err
}

package request

// DefaultLimit is the number of results of FT.SEARCH and FT.HYBRID without LIMIT.
const DefaultLimit = 10

// Search is FT.SEARCH.
type Search struct {
	Common
	NoContent, WithScores, ExplainScore, WithPayloads, WithSortKeys bool

	Filters    []Filter
	GeoFilters []GeoFilter
	Return     []Returned // nil means all fields
	Summarize  *Summarize
	Highlight  *Highlight

	SortBy        string
	Descending    bool
	Offset, Count int
}

// Filter is the option FILTER of FT.SEARCH.
type Filter struct{ Field, Min, Max string }

// GeoFilter is the option GEOFILTER.
type GeoFilter struct{ Field, Lon, Lat, Radius, Unit string }

// Returned is an item of RETURN.
type Returned struct{ Identifier, As string }

// Summarize is the option SUMMARIZE.
type Summarize struct {
	Fields           []string // empty means all
	Fragments, Words int
	Separator        string
}

// Highlight is the option HIGHLIGHT.
type Highlight struct {
	Fields      []string // empty means all
	Open, Close string
}

// ParseSearch parses the arguments of FT.SEARCH after the index.
func ParseSearch(args [][]byte) (*Search, error) {
	s := scan(args, "the query")
	r := &Search{Count: DefaultLimit}
	r.Query = s.text()
	for s.more() {
		r.option(s)
	}
	if r.ExplainScore && !r.WithScores {
		s.fail("EXPLAINSCORE must be accompanied with WITHSCORES")
	}
	return r, s.Err
}

func (r *Search) option(s *scanner) {
	switch {
	case s.accept("LIMIT"):
		r.Offset = s.integer(0)
		r.Count = s.integer(0)
	case s.accept("RETURN"):
		r.returned(s)
	case s.accept("SORTBY"):
		if r.SortBy != "" {
			s.fail("Multiple SORTBY steps are not allowed")
		}
		if r.SortBy = s.text(); r.SortBy == "" {
			s.bad("the name is empty")
		}
		r.Descending = !s.accept("ASC") && s.accept("DESC")
		if s.At("MAX") {
			s.fail("SORTBY MAX is not supported by FT.SEARCH")
		}
	case s.accept("NOCONTENT"):
		r.NoContent = true
	case s.accept("WITHSCORES"):
		r.WithScores = true
	case s.accept("EXPLAINSCORE"):
		r.ExplainScore = true
	case s.accept("WITHPAYLOADS"):
		r.WithPayloads = true
	case s.accept("WITHSORTKEYS"):
		r.WithSortKeys = true
	case s.accept("FILTER"):
		s.need(3)
		r.Filters = append(r.Filters, Filter{s.text(), s.text(), s.text()})
	case s.accept("GEOFILTER"):
		s.need(5)
		r.GeoFilters = append(r.GeoFilters, GeoFilter{s.text(), s.text(), s.text(), s.text(), s.text()})
	case s.accept("SUMMARIZE"):
		if r.Summarize != nil {
			s.fail("More than one SUMMARIZE is not supported")
		}
		r.Summarize = parseSummarize(s)
	case s.accept("HIGHLIGHT"):
		if r.Highlight != nil {
			s.fail("More than one HIGHLIGHT is not supported")
		}
		r.Highlight = parseHighlight(s)
	default:
		s.refuse("FT.SEARCH", "ADDSCORES")
		r.Common.option(s)
	}
}

func (r *Search) returned(s *scanner) {
	s.counted(func() {
		identifier := s.text()
		name := identifier
		if s.accept("AS") {
			name = s.text()
		}
		r.Return = append(r.Return, Returned{identifier, name})
	})
	if r.Return == nil {
		r.NoContent = true
	}
}

func parseSummarize(s *scanner) *Summarize {
	o := &Summarize{Fragments: 3, Words: 20, Separator: "... "}
	for {
		switch {
		case s.accept("FIELDS"):
			o.Fields = s.list()
		case s.accept("FRAGS"):
			o.Fragments = s.integer(1)
		case s.accept("LEN"):
			o.Words = s.integer(0)
		case s.accept("SEPARATOR"):
			o.Separator = s.text()
		default:
			return o
		}
	}
}

func parseHighlight(s *scanner) *Highlight {
	o := &Highlight{Open: "<b>", Close: "</b>"}
	for {
		switch {
		case s.accept("FIELDS"):
			o.Fields = s.list()
		case s.accept("TAGS"):
			o.Open = s.text()
			o.Close = s.text()
		default:
			return o
		}
	}
}

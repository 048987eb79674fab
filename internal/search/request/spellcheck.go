package request

import "clusternode/internal/search/levenshtein"

// maxDictionaries limits the TERMS of FT.SPELLCHECK.
const maxDictionaries = 1024

// SpellCheck is FT.SPELLCHECK.
type SpellCheck struct {
	Common
	Distance         int
	Include, Exclude []string // names of dictionaries
	// Counts is FULLSCOREINFO, which asks for numbers of documents instead of scores.
	Counts bool
}

// ParseSpellCheck parses the arguments of FT.SPELLCHECK after the index.
func ParseSpellCheck(args [][]byte) (*SpellCheck, error) {
	s := scan(args, "the query")
	r := &SpellCheck{Distance: 1}
	r.Query = s.text()
	var names *[]string // the list that a further name continues
	for s.more() {
		list := names
		names = nil
		switch {
		case s.accept("DISTANCE"):
			if r.Distance = s.integer(1); r.Distance > levenshtein.MaxDistance {
				s.bad("must be 1, 2, 3 or 4")
			}
		case s.accept("FULLSCOREINFO"):
			r.Counts = true
		case s.accept("TERMS"):
			names = r.terms(s)
		case s.at("DIALECT"), s.at("PARAMS"), s.at("TIMEOUT"):
			r.Common.option(s)
		case list != nil:
			*list = append(*list, s.text())
			names = list
		default:
			s.unknown()
		}
		if len(r.Include)+len(r.Exclude) > maxDictionaries {
			s.fail("TERMS can name at most %d dictionaries", maxDictionaries)
		}
	}
	return r, s.Err
}

// terms reads what follows TERMS, and returns the list that it has added to.
func (r *SpellCheck) terms(s *scanner) *[]string {
	list := &r.Include
	if s.accept("EXCLUDE") {
		list = &r.Exclude
	} else if !s.accept("INCLUDE") {
		s.bad("expected INCLUDE or EXCLUDE, and a dictionary")
	}
	*list = append(*list, s.text())
	return list
}

// at reports whether the next argument is the keyword.
func (s *scanner) at(keyword string) bool {
	ahead := s.Scanner
	return ahead.Accept(keyword)
}

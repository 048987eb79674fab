package array

import (
	"bytes"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
)

const (
	maxPredicates = 250

	// Matching takes at worst a step for each byte of text and atom of a pattern. A search may have
	// freeAtoms for any amount of text, and maxSteps for the atoms beyond those.
	freeAtoms = 4096
	maxSteps  = 1 << 27

	errTooExpensive = "ERR the patterns are too large for this much text; shorten them or the range"
)

type predicateKind int

const (
	exactPredicate predicateKind = iota
	substringPredicate
	globPredicate
	regexpPredicate
)

var predicateNames = [...]string{"exact", "match", "glob", "re"}

type predicate struct {
	kind    predicateKind
	pattern []byte
	re      *regexp.Regexp
	prefix  []byte // with which every match of re begins
}

// search is a parsed ARGREP.
type search struct {
	predicates              []predicate
	all, withValues, noCase bool
	limit                   int64
	atoms                   int64 // of the regular expressions and globs
	steps                   int64 // beyond those of freeAtoms

	digits         digits
	lowered, runes []byte
}

func argrep(c *core.Ctx) {
	a := view{}
	var bounds [2]uint64
	for i, arg := range c.Args[2:4] {
		var ok bool
		if bounds[i], ok = parseBound(arg); !ok {
			c.W.Error(errIndex)
			return
		}
	}
	s := &search{limit: math.MaxInt64}
	ok := s.parse(c) && s.compile(c)
	if ok {
		a, ok = read(c)
	}
	if !ok {
		return
	}
	for i, arg := range c.Args[2:4] {
		if string(arg) == "+" {
			bounds[i] = max(a.length, 1) - 1
		}
	}
	start := len(c.W.Buf)
	a.replyMatches(c.W, spanOf(bounds[0], bounds[1]), s.limit, s.withValues, s.matches)
	if s.steps > maxSteps {
		c.W.Buf = c.W.Buf[:start]
		c.W.Error(errTooExpensive)
	}
}

// parseBound is parseIndex that also takes "-" and "+".
func parseBound(arg []byte) (uint64, bool) {
	switch string(arg) {
	case "-":
		return 0, true
	case "+":
		return maxIndex, true
	}
	return parseIndex(arg)
}

func (s *search) parse(c *core.Ctx) (ok bool) {
	for args := c.Args[4:]; len(args) > 0; args = args[1:] {
		switch word := args[0]; {
		case is(word, "and"), is(word, "or"):
			s.all = is(word, "and")
		case is(word, "withvalues"):
			s.withValues = true
		case is(word, "nocase"):
			s.noCase = true
		case len(args) == 1:
			c.W.Error(errSyntax)
			return false
		case is(word, "limit"):
			args = args[1:]
			if s.limit, ok = limitArg(c, args[0]); !ok {
				return false
			}
		default:
			args = args[1:]
			if problem := s.addPredicate(word, args[0]); problem != "" {
				c.W.Error(problem)
				return false
			}
		}
	}
	if len(s.predicates) == 0 {
		c.W.Error(errSyntax)
	}
	return len(s.predicates) > 0
}

func (s *search) addPredicate(word, pattern []byte) (problem string) {
	for kind, name := range predicateNames {
		switch {
		case !is(word, name):
			continue
		case len(s.predicates) == maxPredicates:
			return "ERR too many predicates, maximum is " + strconv.Itoa(maxPredicates)
		case predicateKind(kind) == regexpPredicate && len(pattern) > maxRegexp:
			return "ERR regular expression is too long, maximum is " + strconv.Itoa(maxRegexp) + " bytes"
		}
		s.predicates = append(s.predicates, predicate{kind: predicateKind(kind), pattern: pattern})
		return ""
	}
	return errSyntax
}

func (s *search) compile(c *core.Ctx) bool {
	budget := maxRegexpSize
	for i := range s.predicates {
		switch p := &s.predicates[i]; {
		case p.kind == regexpPredicate:
			var err error
			if p.re, err = compileRegexp(p.pattern, s.noCase, &budget); err != nil {
				c.W.Error("ERR " + err.Error())
				return false
			}
			prefix, _ := p.re.LiteralPrefix()
			if end := strings.IndexFunc(prefix, func(r rune) bool { return r >= utf8.RuneSelf }); end >= 0 {
				prefix = prefix[:end] // only ASCII is the same before and after bytesAsRunes
			}
			p.prefix = []byte(prefix)
		case p.kind == globPredicate:
			s.atoms += int64(len(p.pattern))
		case s.noCase:
			p.pattern = appendLower(nil, p.pattern)
		}
	}
	s.atoms += int64(maxRegexpSize - budget)
	return true
}

func (s *search) matches(e *element) bool {
	text := e.bytes(&s.digits)
	if s.atoms > freeAtoms {
		if s.steps = min(s.steps+min(s.atoms-freeAtoms, maxSteps+1)*int64(len(text)), maxSteps+1); s.steps > maxSteps {
			return false
		}
	}
	folded := text
	if s.noCase {
		s.lowered = appendLower(s.lowered[:0], text)
		folded = s.lowered
	}
	for i := range s.predicates {
		var match bool
		switch p := &s.predicates[i]; {
		case p.kind == exactPredicate:
			match = bytes.Equal(folded, p.pattern)
		case p.kind == substringPredicate:
			match = bytes.Contains(folded, p.pattern)
		case p.kind == regexpPredicate:
			match = bytes.Contains(text, p.prefix) && p.re.Match(bytesAsRunes(text, &s.runes))
		case s.noCase:
			match = glob.MatchFold(p.pattern, text)
		default:
			match = glob.Match(p.pattern, text)
		}
		if match != s.all {
			return match
		}
	}
	return s.all
}

// appendLower changes only ASCII letters.
func appendLower(b, text []byte) []byte {
	for _, c := range text {
		if c-'A' < 26 {
			c |= 0x20
		}
		b = append(b, c)
	}
	return b
}

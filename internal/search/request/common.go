package request

import (
	"strconv"
	"strings"
	"time"
)

// Common holds the query and the options that FT.SEARCH, FT.AGGREGATE and FT.HYBRID share.
type Common struct {
	Query   string
	Params  map[string]string
	Dialect int            // 0 means the default
	Timeout *time.Duration // nil means the default, and 0 none

	Verbatim, NoStopWords, InOrder bool
	Slop                           *int
	InFields                       []string
	InKeys                         []string // nil means all keys
	Language                       string   // in lower case

	Scorer     string // in upper case
	TanhFactor int    // 0 means the default
	Payload    string

	// Expand is FORMAT EXPAND, which returns JSON values as RESP3 types instead of text.
	Expand bool
}

// MaxDialect is the highest value of DIALECT.
const MaxDialect = 4

// option consumes one shared option, or fails.
func (c *Common) option(s *scanner) {
	switch {
	case s.accept("DIALECT"):
		s.need(1)
		c.Dialect, _ = strconv.Atoi(s.text())
		if c.Dialect < 1 || c.Dialect > MaxDialect {
			s.fail("DIALECT requires a non negative integer >=1 and <= %d", MaxDialect)
		}
	case s.accept("PARAMS"):
		c.params(s)
	case s.accept("TIMEOUT"):
		c.Timeout = new(s.milliseconds(0))
	case s.accept("VERBATIM"):
		c.Verbatim = true
	case s.accept("NOSTOPWORDS"):
		c.NoStopWords = true
	case s.accept("INORDER"):
		c.InOrder = true
	case s.accept("SLOP"):
		if slop := s.integer(-1); slop >= 0 {
			c.Slop = &slop
		}
	case s.accept("INFIELDS"):
		c.InFields = append(c.InFields, s.list()...)
	case s.accept("INKEYS"):
		c.InKeys = s.list()
	case s.accept("LANGUAGE"):
		c.Language = strings.ToLower(s.name())
	case s.accept("SCORER"):
		if s.atInteger() {
			s.fail("SCORER with parameters is not supported")
		}
		c.Scorer = strings.ToUpper(s.name())
	case s.accept("BM25STD_TANH_FACTOR"):
		s.need(1)
		c.TanhFactor = s.integer(1)
	case s.accept("PAYLOAD"):
		c.Payload = s.text()
	case s.accept("WITHCOUNT"), s.accept("WITHOUTCOUNT"):
		// The first demands an exact total, and the second permits one.
	case s.accept("EXPANDER"):
		// The default expander applies both stems and synonyms.
		if !s.accept("DEFAULT") && !s.accept("SBSTEM") && !s.accept("SYNONYM") {
			s.fail("EXPANDER %s is not supported", s.name())
		}
	case s.accept("FORMAT"):
		s.need(1)
		if c.Expand = s.accept("EXPAND"); !c.Expand && !s.accept("STRING") {
			s.fail("FORMAT %s is not supported", s.name())
		}
	case s.accept("EXPLAINSCORE"), s.accept("WITHSCHEMA"):
		s.fail("%s is not supported", s.option)
	default:
		s.unknown()
	}
}

func (c *Common) params(s *scanner) {
	if c.Params != nil {
		s.fail("Multiple PARAMS are not allowed")
	}
	c.Params = map[string]string{}
	s.counted(func() {
		name := s.text()
		if _, repeated := c.Params[name]; repeated {
			s.fail("Duplicate parameter `%.128s`", name)
		}
		if !s.more() {
			s.fail("Parameters must be specified in PARAM VALUE pairs")
		}
		c.Params[name] = s.text()
	})
}

// Kind names a query command. Its values are part of the messages between nodes.
type Kind uint8

// The query commands.
const (
	KindSearch Kind = iota
	KindAggregate
	KindHybrid
	KindTagValues
)

// Profile is FT.PROFILE.
type Profile struct {
	Kind    Kind
	Limited bool
	Args    [][]byte // those of the profiled command, after its index
}

// ParseProfile parses the arguments of FT.PROFILE after the index.
func ParseProfile(args [][]byte) (Profile, error) {
	s := scan(args, "")
	var p Profile
	switch {
	case s.accept("SEARCH"):
		p.Kind = KindSearch
	case s.accept("AGGREGATE"):
		p.Kind = KindAggregate
	case s.accept("HYBRID"):
		p.Kind = KindHybrid
	default:
		s.fail("No `SEARCH`, `AGGREGATE`, or `HYBRID` provided")
	}
	p.Limited = s.accept("LIMITED")
	if !s.accept("QUERY") {
		s.fail("The QUERY keyword is expected")
	}
	p.Args = s.Rest
	return p, s.Err
}

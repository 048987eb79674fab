package settings

import (
	"math"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/config"
)

// Values are the directives at one moment. They are immutable.
type Values struct {
	Timeout           time.Duration // 0 is no limit
	PartialOnTimeout  bool
	FailOnOOM         bool
	FlushDropsIndexes bool
	Dialect           int
	TanhFactor        int    // 0 is the default
	Scorer            string // in upper case

	MaxSearchResults, MaxAggregateResults int
	MaxExpansions, MinPrefix              int
	MaxGroups                             int // 0 is no limit
	MaxQueryMemory                        int64

	CursorMaxIdle              time.Duration
	CursorReadSize, MaxCursors int
}

// Settings follows the directives of a node.
type Settings struct{ values atomic.Pointer[Values] }

// New binds the directives.
func New(c *config.Config) *Settings {
	s := new(Settings)
	s.values.Store(read(c))
	var names []string
	for _, p := range c.Get("search-*") {
		names = append(names, p.Name)
	}
	c.HookAll(func() error {
		s.values.Store(read(c))
		return nil
	}, names...)
	return s
}

// Load returns the current values.
func (s *Settings) Load() *Values { return s.values.Load() }

const defaultTanhFactor = 4

func read(c *config.Config) *Values {
	number := func(name string) int {
		if n := c.Int(name); n >= 0 && n < math.MaxInt32 {
			return int(n)
		}
		return math.MaxInt32
	}
	tanhFactor := number("search-bm25std-tanh-factor")
	if tanhFactor == defaultTanhFactor {
		tanhFactor = 0
	}
	return &Values{
		Timeout:             time.Duration(number("search-timeout")) * time.Millisecond,
		PartialOnTimeout:    c.String("search-on-timeout") == "return",
		FlushDropsIndexes:   c.Bool("search-flush-drops-indexes"),
		FailOnOOM:           c.String("search-on-oom") == "fail",
		TanhFactor:          tanhFactor,
		MaxGroups:           number("search-max-aggregate-groups"),
		Dialect:             number("search-default-dialect"),
		Scorer:              strings.ToUpper(c.String("search-default-scorer")),
		MaxSearchResults:    number("search-max-search-results"),
		MaxAggregateResults: number("search-max-aggregate-results"),
		MaxExpansions:       number("search-max-prefix-expansions"),
		MinPrefix:           number("search-min-prefix"),
		MaxQueryMemory:      c.Int("search-max-query-memory"),
		CursorMaxIdle:       time.Duration(number("search-cursor-max-idle")) * time.Millisecond,
		CursorReadSize:      number("search-cursor-read-size"),
		MaxCursors:          number("search-index-cursor-limit"),
	}
}

package compare

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/slots"
)

const (
	MaxListed = 1000 // differences
	// Keys that differ are collected up to these limits and then read again together.
	maxSuspects     = 50_000
	maxSuspectBytes = 16 << 20
)

// recheckDelays are the waits before each further reading of a key that differs. A key that has not
// changed is reported after settledAfter of them.
var recheckDelays = [...]time.Duration{100 * time.Millisecond, 900 * time.Millisecond, 300 * time.Millisecond, 700 * time.Millisecond, time.Second}

const settledAfter = 2

// Result is what compare prints as JSON.
type Result struct {
	Equal       bool         `json:"equal"`
	Error       string       `json:"error,omitempty"` // why the comparison is incomplete
	SourceKeys  int          `json:"source_keys"`
	TargetKeys  int          `json:"target_keys"`
	Count       int          `json:"difference_count"`
	Differences []Difference `json:"differences"`
}

// Difference is a key, a function library or a search index that is not the same on both sides.
type Difference struct {
	Kind      DifferenceKind `json:"kind"`
	Tenant    string         `json:"tenant,omitempty"`
	DB        *int           `json:"db,omitempty"`
	Key       *string        `json:"key,omitempty"`
	KeyBase64 string         `json:"key_base64,omitempty"` // only if the key is not UTF-8, and Key is therefore escaped
	Library   string         `json:"library,omitempty"`
	Index     string         `json:"index,omitempty"`
	Detail    string         `json:"detail"`
}

// comparison is one run of compare.
type comparison struct {
	tenants        []tenantPair
	ctx            context.Context
	o              Options
	source, target *compareSide
	result         Result
	from, to       slots.Tenant // as the options name them
	pairs          []databasePair

	db           databasePair
	suspects     map[string]struct{} // keys of db that differed when they were first read
	suspectBytes int
}

// Options say what to compare. All of the functions are required.
type Options struct {
	Source, Target string // addresses
	SourceWho      client.Credentials
	// ExplainSource adapts the advice in an error of the source.
	ExplainSource func(error) error
	TTLTolerance  time.Duration
	// Databases, unless it is empty, limits the comparison to these databases and to the source's function libraries.
	Databases topology.DatabaseMap
	// NoFunctions leaves out function libraries.
	NoFunctions bool
	// Scope names the tenants. The numbers in Databases are those that their clients see.
	Scope topology.Scope

	// Sync is nil for `cluster compare`.
	Sync *Sync

	Began    func(keys int)     // with the keys of both sides
	Progress func(keys, db int) // with the keys that were read since the last call
	Found    func(text string)  // with each difference that the result lists
}

// Run compares two sides; a has the credentials of the target. The result is nil if the comparison did not
// begin, and incomplete if there is an error.
func Run(a topology.Access, o Options) (*Result, error) {
	source, err := openCompareSide(a, o.Source, o.SourceWho, o.Sync != nil)
	if err != nil {
		return nil, o.ExplainSource(err)
	}
	defer source.v.Close()
	source.explain = o.ExplainSource
	target, err := openCompareSide(a, o.Target, a.Who, o.Sync != nil)
	if err != nil {
		return nil, err
	}
	defer target.v.Close()
	c := &comparison{ctx: a.Ctx, o: o, source: source, target: target, suspects: map[string]struct{}{}}
	if err := c.choose(); err != nil {
		return nil, err
	}
	if source.overlaps(target) && c.from == c.to {
		return nil, fmt.Errorf("%s and %s are the same server or cluster: specify two different ones", o.Source, o.Target)
	}
	keys := 0
	for _, p := range c.pairs {
		keys += source.keys[p.source] + target.keys[p.target]
	}
	o.Began(keys)
	c.result.Differences = []Difference{}
	if err = c.run(); errors.Is(err, errGaveUp) {
		err = nil
	}
	return &c.result, err
}

// differs is summaryPair.differs with the tolerance that the sides need.
func (c *comparison) differs(p *summaryPair) (DifferenceKind, string) {
	if c.source.inexactTTLs || c.target.inexactTTLs {
		return p.differs(max(c.o.TTLTolerance, time.Second))
	}
	return p.differs(c.o.TTLTolerance)
}

func (c *comparison) run() error {
	part := c.o.Sync.part()
	for _, c.db = range c.pairs {
		if c.o.Sync == nil {
			c.compareIndexes()
		} else if c.db.source == noDB {
			continue
		}
		if err := errors.Join(c.source.selectDB(c.db.source), c.target.selectDB(c.db.target)); err != nil {
			return err
		}
		if part.scansSource() {
			if err := c.source.scan(part, c.compareKeys); err != nil {
				return err
			}
		}
		if part.scansTarget() {
			if err := c.target.scan(part, c.findExtraKeys); err != nil {
				return err
			}
		}
		if err := c.recheck(); err != nil {
			return err
		}
	}
	if err := c.compareLibraries(); err != nil {
		return err
	}
	return errors.Join(c.source.requireSameOwners(), c.target.requireSameOwners())
}

// compareKeys compares keys that the source has.
func (c *comparison) compareKeys(keys []string) error {
	pairs, err := c.read(keys, 0)
	if err != nil {
		return err
	}
	for i, key := range keys {
		if kind, _ := c.differs(&pairs[i]); kind != "" {
			c.suspect(key)
		}
	}
	c.result.SourceKeys += len(keys)
	return c.advance(keys, true)
}

// findExtraKeys looks for keys of the target that the source lacks. compareKeys has seen the others.
func (c *comparison) findExtraKeys(keys []string) error {
	doubtful, err := c.source.mayLack(keys)
	if err != nil {
		return err
	}
	found := make([]keySummary, len(doubtful))
	if err := c.source.summarize(doubtful, (*keyReader).readType, func(i int) *keySummary { return &found[i] }); err != nil {
		return err
	}
	for i, key := range doubtful {
		if found[i].typ == "" {
			c.suspect(key)
		}
	}
	c.result.TargetKeys += len(keys)
	return c.advance(keys, false)
}

func (c *comparison) suspect(key string) {
	c.suspects[key] = struct{}{}
	c.suspectBytes += len(key)
}

func (c *comparison) advance(keys []string, ofSource bool) error {
	c.o.Progress(len(keys), c.db.shown)
	if r := c.o.Sync; r != nil && len(keys) > 0 {
		if err := r.Read(Page{c.db.source, keys, ofSource, c.source.bytes.Swap(0)}); err != nil {
			return err
		}
	}
	if len(c.suspects) < maxSuspects && c.suspectBytes < maxSuspectBytes {
		return nil
	}
	return c.recheck()
}

// read summarizes keys on both sides at the same time.
func (c *comparison) read(keys []string, horizon int64) ([]summaryPair, error) {
	pairs, err := c.readWith(keys, func(r *keyReader) {
		r.horizon = horizon
		r.readKey()
	})
	var documents []string
	var at []int
	for i := range pairs {
		a, b := &pairs[i].source, &pairs[i].target
		if a.typ == jsonType && b.typ == jsonType && (a.unsupported || b.unsupported) {
			documents, at = append(documents, keys[i]), append(at, i)
		}
	}
	if len(documents) == 0 {
		return pairs, err
	}
	texts, err := c.readWith(documents, (*keyReader).readDocument)
	for i := range texts {
		pairs[at[i]] = texts[i]
	}
	return pairs, err
}

func (c *comparison) readWith(keys []string, start func(*keyReader)) ([]summaryPair, error) {
	pairs := make([]summaryPair, len(keys))
	done := make(chan error)
	go func() { done <- c.target.summarize(keys, start, func(i int) *keySummary { return &pairs[i].target }) }()
	err := c.source.summarize(keys, start, func(i int) *keySummary { return &pairs[i].source })
	if other := <-done; err == nil {
		err = other
	}
	if err != nil {
		return nil, err
	}
	return pairs, nil
}

// recheck reads the suspects until each is equal, has settled on a difference or has used up recheckDelays.
func (c *comparison) recheck() error {
	keys := slices.Sorted(maps.Keys(c.suspects))
	clear(c.suspects)
	c.suspectBytes = 0
	if c.o.Sync != nil {
		return c.repair(keys)
	}
	var before []summaryPair
	for round := 1; len(keys) > 0; round++ {
		if err := sleep(c.ctx, recheckDelays[round-1]); err != nil {
			return err
		}
		pairs, err := c.read(keys, 0)
		if err != nil {
			return err
		}
		left := 0
		for i, key := range keys {
			kind, detail := c.differs(&pairs[i])
			switch {
			case kind == "":
			case round >= settledAfter && pairs[i] == before[i] && kind != DiffersChanging:
				c.reportKey(key, kind, detail)
			case round == len(recheckDelays):
				c.reportKey(key, DiffersChanging, "kept changing and was never equal on both sides; pause writes and compare again")
			default:
				keys[left], pairs[left] = key, pairs[i]
				left++
			}
		}
		keys, before = keys[:left], pairs[:left]
	}
	return nil
}

// sleep returns an error if ctx ends first.
func sleep(ctx context.Context, d time.Duration) error {
	if !netx.Sleep(ctx.Done(), d) {
		return errors.New("interrupted")
	}
	return nil
}

func (c *comparison) reportKey(key string, kind DifferenceKind, detail string) {
	c.report(keyDifference(c.db.tenant, c.db.shown, key, kind, detail), fmt.Sprintf("db %d key %q", c.db.shown, key))
}

func keyDifference(tenant string, db int, key string, kind DifferenceKind, detail string) Difference {
	d := Difference{Kind: kind, Tenant: tenant, DB: &db, Key: &key, Detail: detail}
	if !utf8.ValidString(key) {
		d.Key, d.KeyBase64 = new(safetext.Line(key)), base64.StdEncoding.EncodeToString([]byte(key))
	}
	return d
}

func (c *comparison) report(d Difference, subject string) {
	if c.result.Count++; c.result.Count > MaxListed {
		return
	}
	c.result.Differences = append(c.result.Differences, d)
	if d.Tenant != "" {
		subject = "tenant " + d.Tenant + " " + subject
	}
	c.o.Found(subject + ": " + d.Detail)
}

// compareLibraries requires each function library to be the same on all primaries of both sides.
func (c *comparison) compareLibraries() error {
	if c.o.NoFunctions || c.o.Sync != nil {
		return nil
	}
	found, err := c.libraryDifferences()
	if err == nil && len(found) > 0 {
		if err = sleep(c.ctx, time.Second); err == nil {
			found, err = c.libraryDifferences()
		}
	}
	for _, d := range found {
		c.report(d, fmt.Sprintf("function library %q", d.Library))
	}
	return err
}

func (c *comparison) libraryDifferences() (found []Difference, err error) {
	found, err = c.tenantLibraryDifferences()
	if err != nil || c.from != 0 || c.to != 0 {
		return found, err
	}
	sets, all := map[*topology.Node]topology.LibrarySet{}, topology.LibrarySet{}
	for _, side := range []*compareSide{c.source, c.target} {
		more, err := side.v.LibrariesIfAny()
		if err != nil {
			return nil, side.explain(err)
		}
		maps.Copy(sets, more)
		for _, set := range more {
			if side == c.source || len(c.o.Databases) == 0 {
				maps.Copy(all, set)
			}
		}
	}
	primaries := slices.Concat(c.source.v.Filter(ownsSlots), c.target.v.Filter(ownsSlots))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		groups := topology.DescribeVersions(primaries, func(n *topology.Node) (string, bool) {
			code, ok := sets[n][name]
			return code, ok
		})
		if len(groups) > 1 {
			found = append(found, Difference{Kind: DiffersFunction, Library: name, Detail: strings.Join(groups, ", ")})
		}
	}
	return found, nil
}

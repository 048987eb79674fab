package cli

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/errtext"
)

var compareVerb = verb{
	name: "compare", args: "SOURCE TARGET", least: 2, most: 2,
	summary: "Compare the data of two clusters or servers",
	story: `Compares keys, types, values and TTLs in all databases, and function libraries.
Values are compared by content, with hash field TTLs and the consumer groups of
streams. Each side is a cluster or a standalone primary of clusternode, Redis
7.0 or later, or Valkey. The --from-* options apply to SOURCE, and the other
connection options to TARGET.

A key that differs is read again for at least a second before it is reported.
For a conclusive result, stop or pause writes first. The exit status is 1 if
there is a difference. The first 1000 differences are listed.`,
	example: "clusternode cluster compare old.example:6379 10.0.0.4:7000",
	options: slices.Concat(sourceOptions, []string{"ttl-tolerance"}),
	run:     runCompare,
}

const (
	maxListed = 1000 // differences
	// Keys that differ are collected up to these limits and then read again together.
	maxSuspects     = 50_000
	maxSuspectBytes = 16 << 20
)

// recheckDelays are the waits before each further reading of a key that differs. A key that has not
// changed is reported after settledAfter of them.
var recheckDelays = [...]time.Duration{100 * time.Millisecond, 900 * time.Millisecond, 300 * time.Millisecond, 700 * time.Millisecond, time.Second}

const settledAfter = 2

// compareResult is what compare prints as JSON.
type compareResult struct {
	Equal       bool         `json:"equal"`
	Error       string       `json:"error,omitempty"` // why the comparison is incomplete
	SourceKeys  int          `json:"source_keys"`
	TargetKeys  int          `json:"target_keys"`
	Count       int          `json:"difference_count"`
	Differences []difference `json:"differences"`
}

// difference is a key or a function library that is not the same on both sides.
type difference struct {
	Kind      differenceKind `json:"kind"`
	DB        *int           `json:"db,omitempty"`
	Key       *string        `json:"key,omitempty"`
	KeyBase64 string         `json:"key_base64,omitempty"` // only if the key is not UTF-8, and Key is therefore escaped
	Library   string         `json:"library,omitempty"`
	Detail    string         `json:"detail"`
}

// comparison is one run of compare.
type comparison struct {
	s              *session
	source, target *compareSide
	progress       *progress
	result         compareResult

	db           int
	suspects     map[string]struct{} // keys of db that differed when they were first read
	suspectBytes int
}

func runCompare(s *session) (any, error) {
	who, err := s.sourceCredentials()
	if err != nil {
		return nil, err
	}
	for _, addr := range s.args {
		if _, err := topology.ParseTarget(addr); err != nil {
			return nil, err
		}
	}
	source, err := s.openCompareSide(s.args[0], who)
	if err != nil {
		return nil, explainSourceSide(err)
	}
	defer source.v.Close()
	source.explain = explainSourceSide
	target, err := s.openCompareSide(s.args[1], s.Who)
	if err != nil {
		return nil, err
	}
	defer target.v.Close()
	if source.overlaps(target) {
		return nil, fmt.Errorf("%s and %s are the same server or cluster: specify two different ones", s.args[0], s.args[1])
	}
	c := &comparison{s: s, source: source, target: target, progress: newProgress(s.out, source.keys+target.keys), suspects: map[string]struct{}{}}
	c.result.Differences = []difference{}
	err = c.run()
	c.progress.end()
	r := &c.result
	switch {
	case err != nil:
		r.Error = safetext.HideCredentials(err.Error())
		return r, fmt.Errorf("the comparison is incomplete: %w", err)
	case r.Count > maxListed:
		return r, fmt.Errorf("found %s; the first %d are listed", errtext.Count(r.Count, "difference"), maxListed)
	case r.Count > 0:
		return r, fmt.Errorf("found %s", errtext.Count(r.Count, "difference"))
	}
	r.Equal = true
	s.out.okf("No differences in %s.", errtext.Count(r.SourceKeys, "key"))
	return r, nil
}

func (c *comparison) run() error {
	dbs := slices.Concat(c.source.dbs, c.target.dbs)
	slices.Sort(dbs)
	for _, c.db = range slices.Compact(dbs) {
		if err := errors.Join(c.source.selectDB(c.db), c.target.selectDB(c.db)); err != nil {
			return err
		}
		if err := c.source.scan(c.compareKeys); err != nil {
			return err
		}
		if err := c.target.scan(c.findExtraKeys); err != nil {
			return err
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
	pairs, err := c.read(keys)
	if err != nil {
		return err
	}
	for i, key := range keys {
		if kind, _ := pairs[i].differs(c.s.o.ttlTolerance); kind != "" {
			c.suspect(key)
		}
	}
	c.result.SourceKeys += len(keys)
	return c.advance(len(keys))
}

// findExtraKeys looks for keys of the target that the source lacks. compareKeys has seen the others.
func (c *comparison) findExtraKeys(keys []string) error {
	found, err := c.source.summarize(keys, (*keyReader).readType)
	if err != nil {
		return err
	}
	for i, key := range keys {
		if found[i].typ == "" {
			c.suspect(key)
		}
	}
	c.result.TargetKeys += len(keys)
	return c.advance(len(keys))
}

func (c *comparison) suspect(key string) {
	c.suspects[key] = struct{}{}
	c.suspectBytes += len(key)
}

func (c *comparison) advance(keys int) error {
	c.progress.add(keys, "database "+strconv.Itoa(c.db)+" of both sides")
	if len(c.suspects) < maxSuspects && c.suspectBytes < maxSuspectBytes {
		return nil
	}
	return c.recheck()
}

// read summarizes keys on both sides at the same time.
func (c *comparison) read(keys []string) ([]summaryPair, error) {
	var target []keySummary
	done := make(chan error)
	go func() {
		var err error
		target, err = c.target.summarize(keys, (*keyReader).readKey)
		done <- err
	}()
	source, err := c.source.summarize(keys, (*keyReader).readKey)
	if other := <-done; err == nil {
		err = other
	}
	if err != nil {
		return nil, err
	}
	pairs := make([]summaryPair, len(keys))
	for i := range pairs {
		pairs[i] = summaryPair{source[i], target[i]}
	}
	return pairs, nil
}

// recheck reads the suspects until each is equal, has settled on a difference or has used up recheckDelays.
func (c *comparison) recheck() error {
	keys := slices.Sorted(maps.Keys(c.suspects))
	clear(c.suspects)
	c.suspectBytes = 0
	var before []summaryPair
	for round := 1; len(keys) > 0; round++ {
		if err := c.sleep(recheckDelays[round-1]); err != nil {
			return err
		}
		pairs, err := c.read(keys)
		if err != nil {
			return err
		}
		left := 0
		for i, key := range keys {
			kind, detail := pairs[i].differs(c.s.o.ttlTolerance)
			switch {
			case kind == "":
			case round >= settledAfter && pairs[i] == before[i] && kind != differsChanging:
				c.reportKey(key, kind, detail)
			case round == len(recheckDelays):
				c.reportKey(key, differsChanging, "kept changing and was never equal on both sides; pause writes and compare again")
			default:
				keys[left], pairs[left] = key, pairs[i]
				left++
			}
		}
		keys, before = keys[:left], pairs[:left]
	}
	return nil
}

func (c *comparison) sleep(d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-c.s.Ctx.Done():
		return errors.New("interrupted")
	}
}

func (c *comparison) reportKey(key string, kind differenceKind, detail string) {
	d := difference{Kind: kind, DB: new(c.db), Key: &key, Detail: detail}
	if !utf8.ValidString(key) {
		d.Key, d.KeyBase64 = new(safetext.Line(key)), base64.StdEncoding.EncodeToString([]byte(key))
	}
	c.report(d, fmt.Sprintf("db %d key %q", c.db, key))
}

func (c *comparison) report(d difference, subject string) {
	if c.result.Count++; c.result.Count > maxListed {
		return
	}
	c.result.Differences = append(c.result.Differences, d)
	if out := c.s.out; !out.json {
		c.progress.end()
		// The line is not wrapped, so that the key can be copied from it.
		fmt.Fprintln(out.raw, out.coloured(red, "[ERR]"), safetext.Line(subject+": "+d.Detail))
	}
}

// compareLibraries requires each function library to be the same on all primaries of both sides.
func (c *comparison) compareLibraries() error {
	found, err := c.libraryDifferences()
	if err == nil && len(found) > 0 {
		if err = c.sleep(time.Second); err == nil {
			found, err = c.libraryDifferences()
		}
	}
	for _, d := range found {
		c.report(d, fmt.Sprintf("function library %q", d.Library))
	}
	return err
}

func (c *comparison) libraryDifferences() (found []difference, err error) {
	sets, all := map[*topology.Node]topology.LibrarySet{}, topology.LibrarySet{}
	for _, side := range []*compareSide{c.source, c.target} {
		more, err := side.v.Libraries()
		if err != nil {
			return nil, side.explain(err)
		}
		maps.Copy(sets, more)
	}
	for _, set := range sets {
		maps.Copy(all, set)
	}
	primaries := slices.Concat(c.source.v.Filter(ownsSlots), c.target.v.Filter(ownsSlots))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		groups := topology.DescribeVersions(primaries, func(n *topology.Node) (string, bool) {
			code, ok := sets[n][name]
			return code, ok
		})
		if len(groups) > 1 {
			found = append(found, difference{Kind: differsFunction, Library: name, Detail: strings.Join(groups, ", ")})
		}
	}
	return found, nil
}

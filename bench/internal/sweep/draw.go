package sweep

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"

	"clusternode/internal/testing/difftest"
)

// kind is what the values and members of a case look like.
type kind string

const (
	short   kind = "short"   // text of 8 to 20 bytes
	long    kind = "long"    // values of 200 to 1,000 bytes, and members of 65 to 200
	integer kind = "integer" // up to nine digits
	float   kind = "float"   // 16 digits, which the scores then have too
)

// Case is one workload with one shape.
type Case struct {
	Family string
	RESP3  bool
	Nulls  bool // null replies are expected

	dataSet
	commands [][]string // the words of each command in a request
	width    int        // how often a word that ends in * is repeated
	once     bool
}

// dataSet is the keys that exist before a case runs.
type dataSet struct {
	setup []string
	keys  int
	size  int // elements in each key
	kind  kind
	seed  uint64
}

// Cases draws all cases. Those with the same data are neighbors.
func Cases(seed uint64) []*Case {
	var cases []*Case
	seen := map[string]bool{}
	for _, l := range readCatalog().lines {
		for _, c := range l.draw(seed) {
			if !seen[c.Name()] {
				seen[c.Name()] = true
				cases = append(cases, c)
			}
		}
	}
	slices.SortStableFunc(cases, func(a, b *Case) int { return cmp.Compare(a.DataName(), b.DataName()) })
	return cases
}

// draw gives a line each of its sizes and each of its kinds, in random pairs. If it has repeated elements, it also gets
// every size with every kind and many arguments, because those show the cost of an element most clearly.
func (l line) draw(seed uint64) []*Case {
	name := fnv.New64a()
	name.Write([]byte(l.family + l.template)) // a new line does not change the cases of the others
	rng := rand.New(rand.NewPCG(seed, name.Sum64()))
	variants := difftest.Compile(l.template)
	var cases []*Case
	add := func(size int, k kind, width int) {
		words := strings.Join(variants(rng, func(word string) []string { return []string{word} }), " ")
		c := &Case{Family: l.family, RESP3: rng.IntN(2) == 1, Nulls: l.nulls, once: l.once}
		c.dataSet = dataSet{setup: l.setup, keys: l.keyCount(size, k), size: size, kind: k, seed: seed}
		for command := range strings.SplitSeq(words, ";") {
			c.commands = append(c.commands, strings.Fields(command))
		}
		c.width = c.fit(width)
		cases = append(cases, c)
	}
	sizes, kinds := rng.Perm(len(l.sizes)), rng.Perm(len(l.kinds))
	for i := range max(len(sizes), len(kinds)) {
		add(l.sizes[sizes[i%len(sizes)]], l.kinds[kinds[i%len(kinds)]], 1)
	}
	if !slices.ContainsFunc(strings.Fields(l.template), isRepeated) {
		return cases
	}
	for _, size := range l.sizes {
		for _, k := range l.kinds {
			widths := map[int][]int{1: {10}, 100: {10, 50, 100}, 10_000: {10, 100, 1000}}[size]
			add(size, k, widths[rng.IntN(len(widths))])
		}
	}
	return cases
}

// keyCount is the number of keys of a data set. Long values get fewer, so that they are quick to store.
func (o options) keyCount(size int, k kind) int {
	elements := o.elements
	if k == long {
		elements /= 4
	}
	return max(min(elements/size, elements/2), 2)
}

func isRepeated(word string) bool { return word != "*" && strings.HasSuffix(word, "*") }

// fit reduces a width so that a request names no existing key or element twice. It is 0 if nothing is repeated.
func (c *Case) fit(width int) int {
	words := slices.Concat(c.commands...)
	if !slices.ContainsFunc(words, isRepeated) {
		return 0
	}
	for _, word := range words {
		parts := strings.Split(strings.TrimRight(word, "*"), "+")
		switch {
		case !isRepeated(word):
		case strings.HasSuffix(word, "**"):
			return c.size
		case slices.Contains(parts, "key"):
			width = min(width, c.keys)
		case slices.ContainsFunc(parts, namesElement):
			width = min(width, c.size)
		}
	}
	return width
}

// Name describes the case, such as "zset: ZADD key score+member*50 (100 float, RESP3)".
func (c *Case) Name() string {
	var commands []string
	for _, words := range c.commands {
		words = slices.Clone(words)
		for i, word := range words {
			if isRepeated(word) {
				words[i] = fmt.Sprintf("%s*%d", strings.TrimRight(word, "*"), c.width)
			}
		}
		commands = append(commands, strings.Join(words, " "))
	}
	protocol := map[bool]int{false: 2, true: 3}[c.RESP3]
	return fmt.Sprintf("%s: %s (%d %s, RESP%d)", c.Family, strings.Join(commands, "; "), c.size, c.kind, protocol)
}

// DataName is equal for cases that have the same data.
func (c *Case) DataName() string {
	return fmt.Sprintf("%s %05d %s %d", c.Family, c.size, c.kind, c.keys)
}

// Commands returns the commands of a request, named as in COMMAND LIST.
func (c *Case) Commands() []string {
	var names []string
	for _, words := range c.commands {
		names = append(names, namesOf(words)...)
	}
	return names
}

// Length is the number of commands in a request.
func (c *Case) Length() int { return len(c.commands) }

// Capacity is the number of requests that can write to fresh data. They touch up to half of each key's elements, so a
// command that removes elements always finds them.
func (c *Case) Capacity() int {
	switch {
	case !c.once:
		return c.keys * max(c.size/2/max(c.width, 1), 1)
	case slices.Contains(slices.Concat(c.commands...), "key*"):
		return c.keys / c.width
	}
	return c.keys
}

package index

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"clusternode/internal/encoding/geo"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// naive evaluates queries with BM25STD by reading every document.
type naive struct {
	def  *schema.Definition
	docs map[string]*naiveDoc
}

type naiveDoc struct {
	*Document
	words  []naiveWord
	tags   []string
	length float64
}

type naiveWord struct {
	text, stem      string
	field, position int
}

func (m naive) put(doc *Document) {
	d, position := &naiveDoc{Document: doc}, 0
	for field := range plainField + 1 {
		for i, value := range doc.Values[field].Strings {
			position += min(i, 1) * 99
			words := strings.Fields(strings.ToLower(strings.ReplaceAll(string(value), ",", "")))
			if len(value) == 0 && field == titleField {
				words = []string{""}
			}
			for _, word := range words {
				if word != "the" {
					d.words = append(d.words, naiveWord{word, text.Stem(doc.Language, word), field, position})
					d.length += m.def.Fields[field].Weight
					position++
				}
			}
		}
	}
	for _, value := range doc.Values[tagField].Strings {
		d.tags = append(d.tags, strings.Split(strings.ToLower(string(value)), ", ")...)
	}
	d.length = math.Ceil(d.length)
	m.docs[string(doc.Key)] = d
}

type outcome struct {
	matches   bool
	score     float64
	positions []int
}

type evaluator func(*naiveDoc) outcome

// terms scores the words for which termOf succeeds. Those with the same result count as one term.
func (m naive) terms(fields query.Fields, termOf func(naiveWord) (string, bool)) evaluator {
	type occurrence struct {
		doc  *naiveDoc
		term string
	}
	frequencies, docCounts, outcomes := map[occurrence]float64{}, map[string]float64{}, map[*naiveDoc]outcome{}
	total, n := 0.0, float64(len(m.docs))
	for _, d := range m.docs {
		total += d.length
		for _, w := range d.words {
			if term, ok := termOf(w); ok && (fields == nil || slices.Contains(fields, w.field)) {
				frequencies[occurrence{d, term}] += m.def.Fields[w.field].Weight
				outcomes[d] = outcome{matches: true, positions: append(outcomes[d].positions, w.position)}
			}
		}
	}
	for at := range frequencies {
		docCounts[at.term]++
	}
	for at, f := range frequencies {
		o, count := outcomes[at.doc], docCounts[at.term]
		o.score += naiveRarity(count, n) * f * 2.2 / (f + 1.2*(0.25+0.75*at.doc.length*n/total))
		outcomes[at.doc] = o
	}
	return func(d *naiveDoc) outcome { return outcomes[d] }
}

// tags scores each tag like a word that occurs once. A pattern has the rarity 1.
func (m naive) tags(tags *query.Tags) evaluator {
	outcomes, total, n := map[*naiveDoc]outcome{}, 0.0, float64(len(m.docs))
	for _, d := range m.docs {
		total += d.length
	}
	for _, tag := range tags.Any {
		matches := slices.DeleteFunc(slices.Collect(maps.Values(m.docs)), func(d *naiveDoc) bool {
			return !d.passes(&query.Tags{Field: tags.Field, Any: []query.Pattern{tag}})
		})
		rarity, count := 1.0, float64(len(matches))
		if tag.Kind == query.Exact {
			rarity = naiveRarity(count, n)
		}
		for _, d := range matches {
			outcomes[d] = outcome{matches: true, score: outcomes[d].score + rarity*2.2/(1+1.2*(0.25+0.75*d.length*n/max(1, total)))}
		}
	}
	return func(d *naiveDoc) outcome { return outcomes[d] }
}

func naiveRarity(count, n float64) float64 {
	return math.Log(float64(1 + float32(n-count+0.5)/float32(count+0.5)))
}

func (m naive) compile(node query.Node, language string) evaluator {
	switch n := node.(type) {
	case *query.Term:
		stem, groups := text.Stem(language, n.Word), m.def.Synonyms[n.Word]
		return m.terms(n.Fields, func(w naiveWord) (string, bool) {
			synonym := slices.ContainsFunc(groups, func(id string) bool { return slices.Contains(m.def.Synonyms[w.text], id) })
			inflected := w.field != plainField && (w.stem == stem || w.text == stem)
			return "", w.text == n.Word || !n.Verbatim && (synonym || inflected)
		})
	case *query.Expansion:
		known := map[string]bool{}
		return m.terms(n.Fields, func(w naiveWord) (string, bool) {
			if _, ok := known[w.text]; !ok {
				known[w.text] = selects(n.Pattern, w.text)
			}
			return w.text, known[w.text]
		})
	}
	if n, ok := node.(*query.Tags); ok {
		return m.tags(n)
	}
	var children []evaluator
	for _, child := range query.Children(node) {
		children = append(children, m.compile(child, language))
	}
	return func(d *naiveDoc) (sum outcome) {
		var lists [][]int
		all := true
		for _, child := range children {
			o := child(d)
			sum = outcome{sum.matches || o.matches, sum.score + o.score, append(sum.positions, o.positions...)}
			all = all && o.matches
			if len(o.positions) > 0 {
				lists = append(lists, o.positions)
			}
		}
		switch n := node.(type) {
		case *query.All:
			return outcome{matches: true, score: 1}
		case *query.And:
			if !all || !fits(n, nil, lists) {
				return outcome{}
			}
		case *query.Or:
		case *query.Not:
			return outcome{matches: !sum.matches}
		case *query.Optional:
			return outcome{matches: true, score: sum.score}
		case *query.Weighted:
			sum.score *= n.Weight
		default:
			sum.matches = d.passes(node)
		}
		return sum
	}
}

// fits tries every choice of one position from each list.
func fits(n *query.And, chosen []int, lists [][]int) bool {
	if len(lists) == 0 {
		return len(chosen) == 0 || n.Slop == query.AnySlop || slices.Max(chosen)-slices.Min(chosen)+1-len(chosen) <= n.Slop
	}
	return slices.ContainsFunc(lists[0], func(position int) bool {
		ordered := len(chosen) == 0 || position > chosen[len(chosen)-1]
		return (ordered || !n.InOrder) && fits(n, append(chosen, position), lists[1:])
	})
}

func (d *naiveDoc) passes(node query.Node) bool {
	switch n := node.(type) {
	case *query.Tags:
		return slices.ContainsFunc(d.tags, func(tag string) bool {
			return slices.ContainsFunc(n.Any, func(p query.Pattern) bool { return selects(p, tag) })
		})
	case *query.Range:
		return slices.ContainsFunc(d.Values[n.Field].Numbers, func(x float64) bool {
			return (x > n.Min || x == n.Min && !n.ExcludeMin) && (x < n.Max || x == n.Max && !n.ExcludeMax)
		})
	case *query.Radius:
		return slices.ContainsFunc(d.Values[n.Field].Points, func(p Point) bool {
			return geo.Distance(geo.Point{Lon: n.Lon, Lat: n.Lat}, geo.Point(p)) <= n.Meters
		})
	case *query.Missing:
		return !d.Values[n.Field].Present
	case *query.Keys:
		return slices.Contains(n.Keys, string(d.Key))
	case *query.VectorRange:
		return d.distance(n.Vector) <= n.Radius
	}
	return false
}

func (d *naiveDoc) distance(to []byte) float64 {
	least := math.Inf(1)
	for _, v := range d.Values[vectorField].Vectors {
		x, y := float64(v[0])-float64(to[0]), float64(v[1])-float64(to[1])
		least = min(least, x*x+y*y)
	}
	return least
}

func selects(p query.Pattern, word string) bool {
	switch {
	case p.Kind == query.Exact || word == "":
		return word == p.Text
	case p.Kind == query.Fuzzy:
		return levenshtein([]rune(p.Text), []rune(word)) <= p.Distance
	}
	glob := [...]string{query.Prefix: "_*", query.Suffix: "*_", query.Infix: "*_*", query.Wildcard: "_"}[p.Kind]
	ok, _ := path.Match(strings.Replace(glob, "_", p.Text, 1), word)
	return ok
}

func levenshtein(a, b []rune) int {
	var d [16][16]int
	for i := range len(a) + 1 {
		for j := range len(b) + 1 {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}

// search returns all matches, in no order.
func (m naive) search(r *Request) (hits []Hit) {
	evaluate, knn := m.compile(r.Query.Root, r.Language), r.Query.KNN
	for key, d := range m.docs {
		o := evaluate(d)
		if !o.matches || knn != nil && !d.Values[vectorField].Present {
			continue
		}
		hit := Hit{Key: key, Slot: d.Slot, Digest: d.Digest, Score: o.score * d.Score}
		if knn != nil {
			hit.Distances = []float64{d.distance(knn.Vector)}
		}
		query.Walk(r.Query.Root, func(node query.Node) {
			if n, ok := node.(*query.VectorRange); ok && n.As != "" {
				distance := math.NaN()
				if d.passes(n) {
					distance = d.distance(n.Vector)
				}
				hit.Distances = append(hit.Distances, distance)
			}
		})
		if r.Sort.By == ByField {
			hit.SortKey = d.first(r.Sort.Index)
		} else if r.Sort.By == ByDistance && !math.IsNaN(hit.Distances[r.Sort.Index]) {
			hit.SortKey = Scalar{Kind: Number, Number: hit.Distances[r.Sort.Index]}
		}
		hits = append(hits, hit)
	}
	if knn == nil {
		return hits
	}
	slices.SortFunc(hits, func(a, b Hit) int {
		return cmp.Or(cmp.Compare(a.Distances[0], b.Distances[0]), CompareKeys(a.Key, b.Key))
	})
	return hits[:min(len(hits), knn.K)]
}

func (d *naiveDoc) first(field int) Scalar {
	switch v := d.Values[field]; {
	case !v.Present:
		return Scalar{}
	case field == numberField:
		return Scalar{Kind: Number, Number: v.Numbers[0]}
	case field == titleField:
		return Scalar{Kind: String, Text: strings.ToLower(string(v.Strings[0]))}
	default:
		return Scalar{Kind: String, Text: string(v.Strings[0])}
	}
}

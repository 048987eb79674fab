package searchmodel

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/resp"
)

// page describes the expected reply of FT.SEARCH.
type page struct {
	offset, limit int
	maxTotal      int                     // the K of KNN, or 0
	order         func(*document) float64 // ascending; nil: the reply has descending scores
	target        *vector                 // the reply has the distances from it
}

func (m *Model) randomPage() page {
	if m.oneIn(3) {
		return page{limit: len(m.documents)}
	}
	return page{offset: m.random.IntN(3) * m.random.IntN(6), limit: 1 + m.random.IntN(15)}
}

func (p page) query(text string, options ...string) Query {
	args := append([]string{"FT.SEARCH", Index, text, "LIMIT", strconv.Itoa(p.offset), strconv.Itoa(p.limit)}, options...)
	if p.target != nil {
		args = append(args, "SORTBY", "distance", "RETURN", "3", "title", "rank", "distance", "PARAMS", "2", "target", p.target.blob())
	} else {
		args = append(args, "RETURN", "2", "title", "rank")
	}
	return Query{Args: args, check: p.check}
}

func (m *Model) ranked(text string) Query {
	return m.randomPage().query(text, "WITHSCORES", "SCORER", m.pick("BM25STD", "BM25STD", "BM25", "TFIDF", "DISMAX"))
}

func (m *Model) sorted(text string) Query {
	p, field, direction, sign := m.randomPage(), m.pick("rank", "price", "kind"), "ASC", 1.0
	if m.oneIn(2) {
		direction, sign = "DESC", -1
	}
	p.order = func(d *document) float64 {
		switch {
		case field == "rank":
			return sign * float64(d.rank)
		case field == "kind":
			return sign * float64(slices.Index(kinds, d.kind))
		case d.price == nil:
			return math.Inf(1) // last in both directions
		}
		return sign * *d.price
	}
	return p.query(text, "SORTBY", field, direction)
}

func (m *Model) nearest(text string) Query {
	p := m.randomPage()
	p.maxTotal = 1 + m.random.IntN(20)
	return m.byDistance(p, fmt.Sprintf("%s=>[KNN %d @vector $target AS distance]", text, p.maxTotal), math.Inf(1))
}

func (m *Model) within(text string) Query {
	radius := float64(m.random.IntN(100)) + 0.5
	text = fmt.Sprintf("@vector:[VECTOR_RANGE %v $target]=>{$YIELD_DISTANCE_AS: distance} %s", radius, text)
	return m.byDistance(m.randomPage(), text, radius)
}

func (m *Model) byDistance(p page, text string, radius float64) Query {
	p.target = new(m.randomVector())
	p.order = func(d *document) float64 { return d.vector.distance(*p.target) }
	q := p.query(text)
	q.check = func(matching []*document, reply []resp.Value) error {
		return p.check(slices.DeleteFunc(matching, func(d *document) bool { return d.vector == nil || p.order(d) > radius }), reply)
	}
	return q
}

func (p page) check(matching []*document, reply []resp.Value) error {
	total, width := len(matching), 2
	if p.maxTotal > 0 {
		total = min(total, p.maxTotal)
	}
	if p.order == nil {
		width = 3
	}
	rows := min(max(total-p.offset, 0), p.limit)
	if reply[0].Str != strconv.Itoa(total) || len(reply) != 1+rows*width {
		return fmt.Errorf("got %d of %s documents, want %d of %d", (len(reply)-1)/width, reply[0].Str, rows, total)
	}
	unseen := map[string]*document{}
	var sortKeys []float64
	for _, d := range matching {
		if unseen[d.key] = d; p.order != nil {
			sortKeys = append(sortKeys, p.order(d))
		}
	}
	slices.Sort(sortKeys)
	lastScore := math.Inf(1)
	for i := range rows {
		row := reply[1+i*width:][:width]
		d := unseen[row[0].Str]
		if d == nil {
			return fmt.Errorf("%s does not match, or appears twice", row[0].Str)
		}
		delete(unseen, d.key)
		if p.order == nil {
			score, err := strconv.ParseFloat(row[1].Str, 64)
			if err != nil || math.IsNaN(score) || score > lastScore {
				return fmt.Errorf("%s has the score %q after %v", d.key, row[1].Str, lastScore)
			}
			lastScore = score
		} else if want := sortKeys[p.offset+i]; p.order(d) != want {
			return fmt.Errorf("row %d is %s with the sort key %v, want %v", i, d.key, p.order(d), want)
		}
		if err := p.checkFields(d, fieldsOf(row[width-1])); err != nil {
			return err
		}
	}
	return nil
}

func (p page) checkFields(d *document, got map[string]string) error {
	want := map[string]string{"title": strings.Join(d.title, " "), "rank": strconv.Itoa(d.rank)}
	if p.target != nil {
		want["distance"] = formatNumber(p.order(d))
	}
	for name, value := range want {
		if got[name] != value {
			return fmt.Errorf("%s has the %s %q, want %q", d.key, name, got[name], value)
		}
	}
	return nil
}

package searchmodel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// filter is a clause of the query language, with its meaning.
type filter struct {
	text    string
	matches func(*document) bool
}

func (m *Model) filter(depth int) filter {
	if depth == 0 {
		leaves := []func() filter{m.term, m.term, m.pattern, m.phrase, m.tagList, m.numberRange, m.radius, m.sentence, m.sound, m.shape}
		return leaves[m.random.IntN(len(leaves))]()
	}
	a, b := m.filter(depth-1), m.filter(m.random.IntN(depth))
	switch m.random.IntN(6) {
	case 0:
		return filter{"-(" + a.text + ")", func(d *document) bool { return !a.matches(d) }}
	case 1:
		return filter{"(" + a.text + ") ~(" + b.text + ")", a.matches}
	case 2, 3:
		return filter{"(" + a.text + ") (" + b.text + ")", func(d *document) bool { return a.matches(d) && b.matches(d) }}
	}
	return filter{"(" + a.text + ") | (" + b.text + ")", func(d *document) bool { return a.matches(d) || b.matches(d) }}
}

// inText applies a clause to one text field or to both.
func (m *Model) inText(clause string, matches func(field []string) bool) filter {
	switch m.random.IntN(3) {
	case 0:
		return filter{"@title:(" + clause + ")", func(d *document) bool { return matches(d.title) }}
	case 1:
		return filter{"@body:(" + clause + ")", func(d *document) bool { return matches(d.body) }}
	}
	return filter{clause, func(d *document) bool { return matches(d.title) || matches(d.body) }}
}

func (m *Model) anyWord(clause string, matches func(word string) bool) filter {
	return m.inText(clause, func(field []string) bool { return slices.ContainsFunc(field, matches) })
}

func stem(word string) string { return cmp.Or(stems[word], word) }

func (m *Model) term() filter {
	term := m.pick(words...)
	return m.anyWord(term, func(word string) bool { return stem(word) == stem(term) })
}

func (m *Model) pattern() filter {
	term := m.pick(words...)
	switch m.random.IntN(4) {
	case 0:
		return m.anyWord("*"+term[1:], func(word string) bool { return strings.HasSuffix(word, term[1:]) })
	case 1:
		return m.anyWord("*"+term[1:3]+"*", func(word string) bool { return strings.Contains(word, term[1:3]) })
	case 2:
		return m.anyWord("%"+term+"%", func(word string) bool { return withinOneEdit(word, term) })
	}
	return m.anyWord(term[:2]+"*", func(word string) bool { return strings.HasPrefix(word, term[:2]) })
}

func withinOneEdit(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a)+len(b) <= 1
	}
	return a[1:] == b[1:] || a[1:] == b || a == b[1:]
}

func (m *Model) phrase() filter {
	phrase := m.pick(words...) + " " + m.pick(words...)
	return filter{`@body:"` + phrase + `"`, func(d *document) bool {
		return strings.Contains(" "+strings.Join(d.body, " ")+" ", " "+phrase+" ")
	}}
}

func (m *Model) sentence() filter {
	part := strings.Join(m.pickUpTo(3, characters), "")
	return filter{part, func(d *document) bool { return strings.Contains(d.note, part) }}
}

func (m *Model) sound() filter {
	author := m.pick(authors...)
	return filter{"@author:" + author, func(d *document) bool { return strings.HasPrefix(d.author, author[:1]) }}
}

// queried is the value of the parameter $shape.
var queried = square{2, 5}

// withShape adds that parameter to the arguments of a query.
func withShape(args []string) []string {
	at := slices.Index(args, "PARAMS")
	if at < 0 {
		return append(args, "PARAMS", "2", "shape", queried.wkt())
	}
	count, _ := strconv.Atoi(args[at+1])
	args[at+1] = strconv.Itoa(count + 2)
	return slices.Insert(args, at+2, "shape", queried.wkt())
}

func (m *Model) shape() filter {
	relation := m.pick("WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT")
	return filter{"@area:[" + relation + " $shape]", func(d *document) bool {
		switch a, b := d.area, queried; {
		case a == nil:
			return false
		case relation == "WITHIN":
			return b.low <= a.low && a.high <= b.high
		case relation == "CONTAINS":
			return a.low <= b.low && b.high <= a.high
		default:
			return (a.low <= b.high && b.low <= a.high) == (relation == "INTERSECTS")
		}
	}}
}

func (m *Model) tagList() filter {
	wanted := m.pickUpTo(2, tags)
	text, matches := strings.Join(wanted, " | "), func(tag string) bool { return slices.Contains(wanted, tag) }
	if prefix := wanted[0][:2]; m.oneIn(4) {
		text, matches = prefix+"*", func(tag string) bool { return strings.HasPrefix(tag, prefix) }
	}
	return filter{"@tags:{" + text + "}", func(d *document) bool { return slices.ContainsFunc(d.tags, matches) }}
}

func (m *Model) numberRange() filter {
	low := float64(m.random.IntN(maxNumber) - 5)
	high := low + float64(1+m.random.IntN(maxNumber))
	price := func(bounds string, matches func(float64) bool) filter {
		return filter{"@price:[" + bounds + "]", func(d *document) bool { return d.price != nil && matches(*d.price) }}
	}
	switch m.random.IntN(5) {
	case 0:
		return filter{"ismissing(@price)", func(d *document) bool { return d.price == nil }}
	case 1:
		return filter{fmt.Sprintf("@rank:[%v +inf]", low), func(d *document) bool { return float64(d.rank) >= low }}
	case 2:
		return price(fmt.Sprintf("-inf (%v", high), func(p float64) bool { return p < high })
	case 3:
		return price(fmt.Sprintf("(%v %v", low, high), func(p float64) bool { return low < p && p <= high })
	}
	return price(fmt.Sprintf("%v %v", low, high), func(p float64) bool { return low <= p && p <= high })
}

func (m *Model) radius() filter {
	center, km := gridPlace(m.random.IntN(gridSize*gridSize)), float64(50+m.random.IntN(300))
	for touchesGrid(center, km) {
		km++
	}
	return filter{fmt.Sprintf("@place:[%d %d %v km]", center.lon, center.lat, km), func(d *document) bool {
		return d.place != nil && kilometers(center, *d.place) < km
	}}
}

// touchesGrid reports whether rounding could decide if a place is inside a circle.
func touchesGrid(center place, km float64) bool {
	for i := range gridSize * gridSize {
		if math.Abs(kilometers(center, gridPlace(i))-km) < 0.5 {
			return true
		}
	}
	return false
}

// kilometers uses the spherical law of cosines.
func kilometers(a, b place) float64 {
	const earthRadius, degree = 6372.8, math.Pi / 180
	sinA, cosA := math.Sincos(float64(a.lat) * degree)
	sinB, cosB := math.Sincos(float64(b.lat) * degree)
	return earthRadius * math.Acos(min(1, sinA*sinB+cosA*cosB*math.Cos(float64(a.lon-b.lon)*degree)))
}

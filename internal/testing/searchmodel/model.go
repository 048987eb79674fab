package searchmodel

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"clusternode/resp"
)

// Index is the name of the index.
const Index = "model"

// Create returns the command that creates the index.
func Create() []string {
	return strings.Fields("FT.CREATE " + Index + ` ON HASH PREFIX 1 doc: LANGUAGE_FIELD language SCHEMA owner TAG revision NUMERIC
		title TEXT WEIGHT 2 body TEXT tags TAG kind TAG SORTABLE rank NUMERIC SORTABLE price NUMERIC INDEXMISSING place GEO
		vector VECTOR FLAT 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2
		note TEXT author TEXT PHONETIC dm:en area GEOSHAPE FLAT`)
}

var (
	words = strings.Fields("cat cats cart card dog dogs dot walk walked walking wall fish dish moon noon zebra")
	stems = map[string]string{"cats": "cat", "dogs": "dog", "walked": "walk", "walking": "walk"}
	tags  = strings.Fields("red green grey blue black")
	kinds = strings.Fields("book film game song")
	// No term or pattern of words matches a character or an author. Authors with the same initial sound alike.
	characters = strings.Fields("山 川 の 물")
	authors    = strings.Fields("smith smyth jon john")
)

const (
	maxNumber = 40
	gridSize  = 6 // places have whole degrees
)

type place struct{ lon, lat int }

func gridPlace(i int) place { return place{10 + i%gridSize, 45 + i/gridSize} }

// square is a shape with the corners (low, low) and (high, high).
type square struct{ low, high int }

func (m *Model) randomSquare() square {
	low := m.random.IntN(gridSize)
	return square{low, low + 1 + m.random.IntN(gridSize)}
}

func (s square) wkt() string {
	return fmt.Sprintf("POLYGON((%[1]d %[1]d, %[2]d %[1]d, %[2]d %[2]d, %[1]d %[2]d, %[1]d %[1]d))", s.low, s.high)
}

type vector [4]float32

func (v vector) blob() string {
	var b []byte
	for _, x := range v {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(x))
	}
	return string(b)
}

// distance is exact, because the elements are small integers.
func (v vector) distance(to vector) (squared float64) {
	for i := range v {
		squared += float64((v[i] - to[i]) * (v[i] - to[i]))
	}
	return squared
}

type document struct {
	key, kind         string
	note, author      string
	area              *square
	title, body, tags []string
	rank              int
	price             *float64
	place             *place
	vector            *vector

	expires, priceExpires int64 // in Unix milliseconds; 0: never
}

// Model is one client's record of its documents.
type Model struct {
	// MaxTTL makes some keys and fields expire, unless it is 0.
	MaxTTL time.Duration

	owner     string
	random    *rand.Rand
	documents []*document // by the number of their key; nil if it does not exist
}

// New returns a model without documents. owner is a word that no other model of the index has.
func New(owner string, keys int, seed uint64) *Model {
	return &Model{owner: owner, random: rand.New(rand.NewPCG(seed, 0)), documents: make([]*document, keys)}
}

// Key returns the name of a key. Eight keys share a slot, also with those of other models.
func (m *Model) Key(number int) string {
	return fmt.Sprintf("doc:{%d}:%s:%d", number/8, m.owner, number)
}

// Touch returns a write that makes the server index a key again, but changes no result. Any goroutine may call it.
func (m *Model) Touch(number int) []string {
	return []string{"HINCRBY", m.Key(number), "revision", "1"}
}

func (m *Model) oneIn(n int) bool           { return m.random.IntN(n) == 0 }
func (m *Model) pick(from ...string) string { return from[m.random.IntN(len(from))] }

func (m *Model) pickUpTo(most int, from []string) (picked []string) {
	for range 1 + m.random.IntN(most) {
		picked = append(picked, m.pick(from...))
	}
	return picked
}

func (m *Model) randomVector() (v vector) {
	for i := range v {
		v[i] = float32(m.random.IntN(11) - 5)
	}
	return v
}

func formatNumber(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

// Fill creates all documents, and returns the commands for that.
func (m *Model) Fill() (commands [][]string) {
	for number := range m.documents {
		commands = append(commands, m.create(number))
	}
	return commands
}

func (m *Model) create(number int) []string {
	d := &document{
		key: m.Key(number), kind: m.pick(kinds...), rank: m.random.IntN(maxNumber),
		title: m.pickUpTo(3, words), body: m.pickUpTo(10, words),
	}
	m.documents[number] = d
	padding := strings.Repeat(" the", 150*(number%2)) // a long document is amended instead of replaced
	set := []string{"HSET", d.key, "owner", m.owner, "kind", d.kind, "rank", strconv.Itoa(d.rank),
		"title", strings.Join(d.title, " "), "body", strings.ToUpper(strings.Join(d.body, ", ")) + padding}
	if !m.oneIn(6) {
		d.tags = m.pickUpTo(3, tags)
		set = append(set, "tags", strings.Join(d.tags, ", "))
	}
	if !m.oneIn(6) {
		d.price = new(float64(m.random.IntN(2*maxNumber)-10) / 2)
		set = append(set, "price", formatNumber(*d.price))
	}
	if !m.oneIn(6) {
		d.place = new(gridPlace(m.random.IntN(gridSize * gridSize)))
		set = append(set, "place", fmt.Sprintf("%d,%d", d.place.lon, d.place.lat))
	}
	if m.oneIn(2) {
		d.note, d.author = strings.Join(m.pickUpTo(12, characters), ""), m.pick(authors...)
		set = append(set, "language", "japanese", "note", d.note, "author", d.author)
	}
	if m.oneIn(2) {
		d.area = new(m.randomSquare())
		set = append(set, "area", d.area.wkt())
	}
	if !m.oneIn(6) {
		d.vector = new(m.randomVector())
		set = append(set, "vector", d.vector.blob())
	}
	return set
}

// Write changes a random document, and returns the commands for that. Each is idempotent, and has its key as the first
// argument. All must have succeeded before the next query.
func (m *Model) Write() [][]string {
	number := m.random.IntN(len(m.documents))
	d, key := m.documents[number], m.Key(number)
	deadline := time.Now().UnixMilli() + m.random.Int64N(m.MaxTTL.Milliseconds()+1)
	switch choice := m.random.IntN(10); {
	case d == nil || d.expires != 0 || d.priceExpires != 0:
	case choice == 0:
		m.documents[number] = nil
		return [][]string{{"DEL", key}}
	case choice == 1:
		d.title, d.rank = m.pickUpTo(3, words), m.random.IntN(maxNumber)
		return [][]string{{"HSET", key, "title", strings.Join(d.title, " "), "rank", strconv.Itoa(d.rank)}}
	case choice == 2:
		d.tags, d.vector = nil, nil
		return [][]string{{"HDEL", key, "tags", "vector"}}
	case choice == 7:
		d.area = new(m.randomSquare())
		return [][]string{{"HSET", key, "area", d.area.wkt()}}
	case choice >= 8:
		d.tags, d.rank = m.pickUpTo(3, tags), m.random.IntN(maxNumber)
		return [][]string{{"HSET", key, "tags", strings.Join(d.tags, ","), "rank", strconv.Itoa(d.rank)}}
	case choice == 3 && m.MaxTTL > 0:
		d.expires = deadline
		return [][]string{{"PEXPIREAT", key, fmt.Sprint(deadline)}}
	case choice == 4 && m.MaxTTL > 0:
		d.priceExpires = deadline
		return [][]string{{"HPEXPIREAT", key, fmt.Sprint(deadline), "FIELDS", "1", "price"}}
	}
	return [][]string{{"DEL", key}, m.create(number)}
}

// Query is a command with a check of its reply.
type Query struct {
	Args []string

	matches func(*document) bool
	check   func(matching []*document, reply []resp.Value) error
}

// Query returns a random query.
func (m *Model) Query() Query {
	f := m.filter(m.random.IntN(4))
	text := fmt.Sprintf("(@owner:{%s} (%s))", m.owner, f.text)
	builders := []func(string) Query{m.ranked, m.sorted, m.nearest, m.within, m.grouped, m.computed}
	q := builders[m.random.IntN(len(builders))](text)
	q.Args = withShape(q.Args)
	q.Args, q.matches = append(q.Args, "DIALECT", "2"), f.matches
	return q
}

// Check compares a reply with the documents. decided is false if a matching one expired while the query ran.
func (m *Model) Check(q Query, reply resp.Value, sent, received time.Time) (decided bool, err error) {
	const clockError = 2 // milliseconds
	var matching []*document
	for _, d := range m.documents {
		before, after := d.at(sent.UnixMilli()-clockError), d.at(received.UnixMilli()+clockError)
		if before == nil {
			continue
		}
		changed := after == nil || after.price != before.price
		if changed && (q.matches(before) || after != nil && q.matches(after)) {
			return false, nil
		}
		if q.matches(before) {
			matching = append(matching, before)
		}
	}
	if len(reply.Elems) == 0 {
		return true, fmt.Errorf("%q: the reply is %q", q.Args, reply.Str)
	}
	if err := q.check(matching, reply.Elems); err != nil {
		return true, fmt.Errorf("%q: %w", q.Args, err)
	}
	return true, nil
}

// at returns what is left of a document at a time, or nil.
func (d *document) at(now int64) *document {
	if d == nil || d.expires != 0 && d.expires < now {
		return nil
	}
	left := *d
	if d.priceExpires != 0 && d.priceExpires < now {
		left.price = nil
	}
	return &left
}

// fieldsOf reads an array of names and values.
func fieldsOf(v resp.Value) map[string]string {
	fields := map[string]string{}
	for i := 1; i < len(v.Elems); i += 2 {
		fields[v.Elems[i-1].Str] = v.Elems[i].Str
	}
	return fields
}

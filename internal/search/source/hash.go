package source

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"

	"clusternode/internal/encoding/geo"
	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shape"
	"clusternode/internal/search/vectors"
	"clusternode/keyspace"
	"clusternode/object"
)

// hashCopy holds fields of a hash.
type hashCopy struct {
	buf    []byte
	fields []fieldSpan
	next   int // where get starts, because fields are usually read in their order
	number object.NumBuf
}

// fieldSpan has the offsets of a field in buf.
type fieldSpan struct{ name, value, end int }

// load copies the fields that have not expired. It returns when the next one does, and whether any is left.
func (c *hashCopy) load(part *keyspace.Part, e keyspace.Entry, only []Selector, now int64) (deadline int64, exists bool) {
	c.buf, c.fields, c.next = c.buf[:0], c.fields[:0], 0
	h := object.HashOf(part.Space(), e.Encoding(), e.Value())
	deadline = h.FirstExpire()
	if anyExpired := deadline != 0 && deadline < now; only != nil && !anyExpired {
		for _, s := range only {
			if s.kind != selectsField {
				continue
			}
			if value, _, ok := h.Get(s.name, &c.number); ok {
				c.add(s.name, value)
			}
			if len(c.buf) > maxSelectedBytes {
				return c.loadAll(&h, now)
			}
		}
		return deadline, true
	}
	return c.loadAll(&h, now)
}

// maxSelectedBytes is the size above which a whole key is copied instead of selected values. Selectors
// may overlap, so their values could be many times as large as the key.
const maxSelectedBytes = 16 << 20

func (c *hashCopy) loadAll(h *object.Hash, now int64) (deadline int64, exists bool) {
	c.buf, c.fields = c.buf[:0], c.fields[:0]
	h.Each(func(name, value []byte, expireAt int64) bool {
		if expireAt == 0 || expireAt >= now {
			c.add(name, value)
			deadline = earlier(deadline, expireAt)
		}
		return true
	})
	return deadline, len(c.fields) > 0
}

func (c *hashCopy) add(name, value []byte) {
	start := len(c.buf)
	c.buf = append(append(c.buf, name...), value...)
	c.fields = append(c.fields, fieldSpan{start, start + len(name), len(c.buf)})
}

func (c *hashCopy) at(i int) (name, value []byte) {
	f := c.fields[i]
	return c.buf[f.name:f.value:f.value], c.buf[f.value:f.end:f.end]
}

func (c *hashCopy) get(wanted []byte) ([]byte, bool) {
	for range c.fields {
		name, value := c.at(c.next)
		if c.next++; c.next == len(c.fields) {
			c.next = 0
		}
		if bytes.Equal(name, wanted) {
			return value, true
		}
	}
	return nil, false
}

// addString adds the value of a hash field, or a JSON string, to an attribute.
func addString(to *index.Value, field *schema.Field, value []byte) error {
	switch {
	case field.Type == schema.Text || field.Type == schema.Tag:
		to.Strings = append(to.Strings, value)
	case field.Type == schema.Vector:
		to.Vectors = append(to.Vectors, value)
		if want := field.Vector.BlobSize(); len(value) != want {
			return fmt.Errorf("Could not add vector with blob size %d (expected size %d)", len(value), want) //lint:ignore ST1005 Redis' words
		}
		return vectors.Check(field.Vector, value)
	case len(value) == 0: // object mappers store a missing number or point like this
	case field.Type == schema.GeoShape:
		s, err := shape.Parse(string(value), field.System)
		if err != nil {
			return fmt.Errorf("Error indexing geoshape: %w", err)
		}
		to.Strings = append(to.Strings, s)
	case field.Type == schema.Numeric:
		n, ok := parseNumber(value)
		if !ok {
			return invalid("numeric value", value)
		}
		to.Numbers = append(to.Numbers, n)
	default:
		p, err := parsePoint(value)
		if err != nil {
			return err
		}
		to.Points = append(to.Points, p)
	}
	return nil
}

func invalid(what string, value []byte) error {
	return fmt.Errorf("Invalid %s: '%.64s'", what, value) //lint:ignore ST1005 Redis' words
}

func parseNumber(text []byte) (float64, bool) {
	n, err := strconv.ParseFloat(string(bytes.TrimLeft(text, " \t")), 64)
	return n, err == nil && !math.IsNaN(n) && bytes.IndexByte(text, '_') < 0
}

// parsePoint reads a longitude and a latitude, with a comma or a space between them.
func parsePoint(text []byte) (index.Point, error) {
	first, second, ok := bytes.Cut(text, []byte(","))
	if !ok {
		first, second, _ = bytes.Cut(bytes.TrimSpace(text), []byte(" "))
	}
	lon, lonOK := parseNumber(bytes.TrimSpace(first))
	lat, latOK := parseNumber(bytes.TrimSpace(second))
	if !lonOK || !latOK {
		return index.Point{}, errors.New("Invalid geo string") //lint:ignore ST1005 Redis' words
	}
	if math.Abs(lon) > geo.MaxLongitude || math.Abs(lat) > geo.MaxLatitude {
		return index.Point{}, fmt.Errorf("Invalid geo coordinates: %f, %f", lon, lat) //lint:ignore ST1005 Redis' words
	}
	return index.Point{Lon: lon, Lat: lat}, nil
}

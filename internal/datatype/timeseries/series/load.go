package series

import (
	"bytes"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/chunk"
	"clusternode/internal/encoding/varint"
	"clusternode/object"
)

// loader reads an untrusted value. It allocates memory only for input that has arrived.
type loader struct {
	datatype.Fields
	version int
}

func loadVersion(version int) func(datatype.Reader, datatype.Body) error {
	return func(r datatype.Reader, b datatype.Body) error {
		l := loader{datatype.Fields{Reader: r, Name: "time series"}, version}
		return l.load(b)
	}
}

func (l *loader) load(b datatype.Body) error {
	var m metadata
	settings := l.settings(&m)
	l.labels(&m)
	for n := l.Between(0, maxMetadata/ruleSize, "number of rules"); n > 0 && l.Err == nil; n-- {
		m.links = append(m.links, link{bytes.Clone(l.Bytes()), l.rule()})
	}
	if l.Err != nil {
		return l.Err
	}
	body, err := b.Resize(EmptySize)
	if err != nil {
		return err
	}
	clear(body)
	b.SetEncoding(object.EncTrees)
	e := Edit(b)
	e.SetSettings(settings)
	if err := e.setMetadata(m); err != nil {
		return err
	}
	return l.chunks(&e)
}

func (l *loader) millis(what string) int64 {
	n := int64(l.Uint())
	l.Require(n >= 0, "invalid "+what)
	return n
}

// settings also reads the source, which lies between them.
func (l *loader) settings(m *metadata) (s Settings) {
	l.Bytes() // the key
	s.Retention = l.millis("retention")
	s.ChunkSize = l.Between(1, MaxChunkSize, "chunk size")
	s.Uncompressed = l.Between(0, flagUncompressed|flagCompressed, "encoding")&flagUncompressed != 0
	l.Uint()   // the last timestamp
	l.Double() // the last value
	l.Uint()   // the number of samples
	s.Policy = Policy(l.Between(0, int(PolicySum), "duplicate policy"))
	if m.hasSource = l.Between(0, 1, "source flag") == 1; m.hasSource {
		m.source = bytes.Clone(l.Bytes())
	}
	if l.version >= versionIgnore {
		s.IgnoreTime = l.millis("IGNORE interval")
		s.IgnoreValue = l.Double()
		l.Require(s.IgnoreValue >= 0 || math.IsNaN(s.IgnoreValue), "invalid IGNORE difference")
	}
	return s
}

func (l *loader) labels(m *metadata) {
	m.labelCount = l.Between(0, maxMetadata/2, "number of labels")
	for range 2 * m.labelCount {
		s := l.Bytes()
		if !l.Require(len(m.labels)+len(s) <= maxMetadata, "the labels are too long") {
			return
		}
		m.labels = varint.AppendBytes(m.labels, s)
	}
}

func (l *loader) rule() (r Rule) {
	r.Duration = l.millis("bucket duration")
	r.Align = l.millis("alignment")
	r.Kind = aggregator.Kind(l.Between(0, math.MaxUint8, "aggregator"))
	r.Start = int64(l.Uint())
	l.Require(r.Duration > 0 && r.Kind.Valid() && r.Start >= NoBucket, "invalid rule")
	var words aggregator.Words
	for i, field := range r.Kind.Layout() {
		switch {
		case field == 'd':
			words[i] = math.Float64bits(l.Double())
		case i > 0 || l.version >= versionFilled:
			words[i] = l.Uint()
		case r.Start != NoBucket:
			words[i] = 1 // an open bucket of an older version counts as filled
		}
	}
	hadFlag := r.Kind == aggregator.Sum || r.Kind == aggregator.Count || r.Kind == aggregator.Last
	if hadFlag && l.version < versionShortState {
		l.Uint()
	}
	r.State = aggregator.FromWords(r.Kind, &words)
	return r
}

func (l *loader) chunks(e *Editor) error {
	r := newReader()
	defer r.release()
	newest := int64(-1)
	for left := l.Uint(); left > 0; left-- {
		c := l.chunk(&r.Decoder, e.Settings().Uncompressed)
		if !l.Require(c.Count == 0 || c.First > newest, "chunks overlap") {
			break
		}
		if c.Count == 0 {
			e.header().tail = c.Head
			continue
		}
		end := e.tailIndex()
		if left == 1 {
			return e.replace(end, end, []chunk.Chunk{c})
		}
		if err := e.insert(end, &c); err != nil {
			return err
		}
		newest = c.Last
	}
	if l.Err != nil {
		return l.Err
	}
	return e.replace(e.tailIndex(), e.tailIndex(), nil) // the tail is empty
}

func (l *loader) chunk(d *chunk.Decoder, uncompressed bool) chunk.Chunk {
	h := l.head(uncompressed)
	data := l.Bytes()
	if !l.Require(len(data) == int(h.Size), "a chunk has the wrong length") {
		return chunk.Chunk{}
	}
	c, valid := d.Load(h, data)
	l.Require(valid, "a chunk has invalid samples")
	return c
}

func (l *loader) head(uncompressed bool) chunk.Head {
	const maxBits = 8 * chunk.MaxSize
	h := chunk.Head{Uncompressed: uncompressed}
	if uncompressed {
		l.Uint() // the first timestamp
		h.Count = uint32(l.Between(0, maxBits, "number of samples"))
		h.Size = uint32(l.Between(0, chunk.MaxSize, "chunk size"))
		return h
	}
	h.Size = uint32(l.Between(0, chunk.MaxSize, "chunk size"))
	h.Count = uint32(l.Between(0, maxBits, "number of samples"))
	h.Bits = uint32(l.Between(0, maxBits, "number of bits"))
	h.FirstValue = l.Uint()
	h.First = int64(l.Uint())
	for range 5 { // the state of the encoder
		l.Uint()
	}
	return h
}

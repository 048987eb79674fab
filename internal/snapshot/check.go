package snapshot

import (
	"errors"
	"fmt"
	"io"

	"clusternode/object"
	"clusternode/rdb"
)

// Checked is what Check has learned about an RDB.
type Checked struct {
	Keys     int
	StreamDB int    // as in LoadResult
	Rest     []byte // was read after the end
	// PlainBytes is the memory that the keys took in a trial, without value-compression and search indexes.
	PlainBytes int64
	// IndexBytes is the memory that their search indexes took on the node that wrote the RDB, or 0 if it does not say.
	IndexBytes int64
}

// maxIndexBytes keeps sums with Checked.IndexBytes from overflowing.
const maxIndexBytes = 1 << 60

// Depth says how much Check does.
type Depth int

const (
	// CheckFormat verifies the structure and the checksum.
	CheckFormat Depth = iota
	// CheckSize also finds PlainBytes, in which a value counts with its size in the file.
	CheckSize
	// CheckValues also builds and frees each value other than a string, so it finds every error that Load would, except
	// for a duplicate key. That needs the memory of the largest such value.
	CheckValues
)

// Check reads an RDB up to its checksum, and keeps nothing.
func (s *Service) Check(r io.Reader, depth Depth) (Checked, error) {
	file, limits := rdb.NewFileReader(r), s.Limits()
	file.SetChecksum(s.VerifiesChecksum())
	scratch := s.ks.Stage()
	defer scratch.Discard()
	space := func() *object.Space { return scratch.Part(0, 0).Space() }
	measured := trial{ks: s.ks, staged: scratch}
	var name []byte
	c := Checked{StreamDB: -1}
	for n := 0; ; n++ {
		if n&255 == 0 {
			s.YieldToClients()
		}
		it, err := file.Next()
		switch {
		case err == io.EOF:
			c.Rest, c.PlainBytes = file.Buffered(), measured.clear()
			return c, nil
		case err != nil:
		case it.Kind == rdb.ItemDB:
			err = s.CheckDB(it.DB)
		case it.Kind == rdb.ItemAux && string(it.Name) == "repl-stream-db":
			c.StreamDB = int(wholeNumber(string(it.Text)))
		case it.Kind == rdb.ItemAux && string(it.Name) == indexMemoryAux:
			c.IndexBytes = min(max(wholeNumber(string(it.Text)), 0), maxIndexBytes)
		case it.Kind == rdb.ItemKey:
			c.Keys++
			name = append(name[:0], it.Name...) // reading the value overwrites it
			it.Name = name
			var size int64
			switch {
			case it.Type == object.TypeString:
				size, err = checkString(file)
			case depth == CheckValues:
				size, err = checkValue(file, space, limits)
			case it.Type == object.TypeList && limits.ListDepth > 0: // it may take far less memory than in the file
				err = file.Pass()
			default:
				size, err = passValue(file)
			}
			if err == nil && depth >= CheckSize {
				err = measured.add(&it, size)
			}
		}
		if err != nil {
			return c, err
		}
	}
}

func checkString(file *rdb.FileReader) (size int64, err error) {
	n, err := file.PassString()
	return int64(n), err
}

// passValue skips a value, and returns its size in the file.
func passValue(file *rdb.FileReader) (size int64, err error) {
	start := file.Offset()
	err = file.Pass()
	return file.Offset() - start, err
}

// checkValue builds and frees a value, and returns its size in memory.
func checkValue(file *rdb.FileReader, space func() *object.Space, limits *rdb.Limits) (size int64, err error) {
	var used *object.Space
	v, err := file.ValueIn(func() *object.Space {
		used = space()
		return used
	}, limits)
	switch {
	case errors.Is(err, rdb.ErrEmpty):
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("at offset %d: %w", file.Offset(), err)
	case used == nil:
		return int64(len(v.Bytes)), nil
	}
	with := used.Arena.Stats()
	v.Free(used)
	without := used.Arena.Stats()
	return int64(len(v.Bytes)) + with.Entries + with.Tables - without.Entries - without.Tables, nil
}

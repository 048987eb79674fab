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
}

// Check reads an RDB up to its checksum, and stores nothing. With decode it also builds and frees each value other
// than a string, so it finds every error that Load would, except for a duplicate key. That needs the memory of the
// largest such value.
func (s *Service) Check(r io.Reader, decode bool) (Checked, error) {
	file, limits := rdb.NewFileReader(r), s.Limits()
	file.SetChecksum(s.VerifiesChecksum())
	scratch := s.ks.Stage()
	defer scratch.Discard()
	space := func() *object.Space { return scratch.Part(0, 0).Space() }
	c := Checked{StreamDB: -1}
	for n := 0; ; n++ {
		if n&255 == 0 {
			s.YieldToClients()
		}
		it, err := file.Next()
		switch {
		case err == io.EOF:
			c.Rest = file.Buffered()
			return c, nil
		case err != nil:
		case it.Kind == rdb.ItemDB:
			err = s.CheckDB(it.DB)
		case it.Kind == rdb.ItemAux && string(it.Name) == "repl-stream-db":
			c.StreamDB = int(wholeNumber(string(it.Text)))
		case it.Kind == rdb.ItemKey:
			c.Keys++
			switch {
			case it.Type == object.TypeString:
				_, err = file.PassString()
			case decode:
				err = checkValue(file, space, limits)
			}
		}
		if err != nil {
			return c, err
		}
	}
}

func checkValue(file *rdb.FileReader, space func() *object.Space, limits *rdb.Limits) error {
	var used *object.Space
	v, err := file.ValueIn(func() *object.Space {
		used = space()
		return used
	}, limits)
	switch {
	case errors.Is(err, rdb.ErrEmpty):
	case err != nil:
		return fmt.Errorf("at offset %d: %w", file.Offset(), err)
	case used != nil:
		v.Free(used)
	}
	return nil
}

package filecheck

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"strings"
	"time"

	"clusternode/arena"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/valkey"
	"clusternode/object"
	"clusternode/rdb"
)

// RDBResult is what [RDB] has found.
type RDBResult struct {
	Valid       bool
	Unsupported int   // keys whose type clusternode cannot load
	End         int64 // the offset at which reading stopped
}

// RDB validates the RDB file that in begins with. It passes each line of its report to report.
func RDB(name string, in io.Reader, report func(line string)) RDBResult {
	c := &fileCheck{report: report, in: rdb.NewFileReader(in), now: time.Now().UnixMilli()}
	// The reader does not learn the size: what is missing is then found where the
	// file ends and not where it promises too much.
	c.in.PassModules()
	valid := c.run(name, in)
	return RDBResult{Valid: valid, Unsupported: c.unsupported, End: c.in.Offset()}
}

// fileCheck is what has been seen of a file.
type fileCheck struct {
	report                         func(line string)
	in                             *rdb.FileReader
	now                            int64 // unix milliseconds
	doing                          string
	key                            []byte // the one being read; nil: none
	keys, expires, expired         int
	fieldExpires, libraries, empty int
	unsupported                    int // keys
	space                          *object.Space
}

// run reads the file and reports whether it is whole.
func (c *fileCheck) run(name string, in io.Reader) bool {
	pool := arena.NewPool(arena.PoolOptions{})
	defer pool.Close()
	c.space = object.NewSpace(arena.New(pool), maphash.MakeSeed())
	c.say("Checking RDB file %s", name)
	c.doing = "start"
	var err error
	for err == nil {
		err = c.item()
	}
	if err == io.EOF {
		err = cmp.Or(checkEnd(in, c.in.Offset()), io.EOF)
	}
	if err == io.EOF {
		if c.in.Summed() {
			c.say("Checksum OK")
		} else {
			c.say("RDB file was saved with checksum disabled: no check performed.")
		}
		if c.unsupported > 0 {
			c.say("The RDB is valid, but clusternode cannot load it. Keys of unsupported types: %d", c.unsupported)
		} else {
			c.say(`\o/ RDB looks OK! \o/`)
		}
	} else {
		c.failed(err)
	}
	c.counts()
	return err == io.EOF
}

// checkEnd verifies the end of the RDB, unless in is a pipe.
func checkEnd(in io.Reader, end int64) error {
	file, ok := in.(interface {
		io.ReaderAt
		io.Seeker
	})
	if !ok {
		return nil
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return nil
	}
	return crc64.CheckRDBEnd(file, end, size)
}

func (c *fileCheck) printf(format string, args ...any) { c.report(fmt.Sprintf(format, args...)) }

// say prints a line with the offset.
func (c *fileCheck) say(format string, args ...any) {
	c.printf("[offset %d] %s", c.in.Offset(), safetext.Line(fmt.Sprintf(format, args...)))
}

// item reads an item of the file.
func (c *fileCheck) item() error {
	it, err := c.in.Next()
	if it.Name != nil && it.Kind == rdb.ItemKey { // also beside an error
		c.key = append(c.key[:0], it.Name...)
	}
	if err != nil {
		return err
	}
	c.doing = "read-type"
	switch it.Kind {
	case rdb.ItemAux:
		if string(it.Name) == catalog.AuxName {
			c.searchIndexes(string(it.Text))
		} else {
			c.say("AUX FIELD %s = '%s'", it.Name, it.Text)
		}
	case rdb.ItemDB:
		c.say("Selecting DB ID %d", it.DB)
	case rdb.ItemModuleAux:
		c.say("MODULE AUX for: %s", it.Name)
		if string(it.Name) == valkey.RecordName {
			c.valkeyIndexes(it.Text)
		} else if !it.Empty && rdb.IsSearchRecord(string(it.Name)) {
			c.say("clusternode skips this record of Redis' search module. Create the indexes again with FT.CREATE")
		} else if !it.Empty {
			c.say("This record holds data, so clusternode cannot load the file")
		}
	case rdb.ItemSlotImport:
		c.say("%v", rdb.ErrSlotImport)
	case rdb.ItemFunction:
		c.libraries++
	case rdb.ItemKey:
		return c.value(it)
	}
	return nil
}

// searchIndexes names the indexes of an AUX field. A server loads the keys even if it cannot read that.
func (c *fileCheck) searchIndexes(saved string) {
	set, err := catalog.Decode(saved)
	if err != nil {
		c.say("AUX FIELD %s is skipped: %v", catalog.AuxName, err)
	}
	for _, x := range set.All() {
		c.say("SEARCH INDEX '%s' in DB %d", x.Name, x.DB)
	}
	for _, d := range set.Dictionaries() {
		c.say("SEARCH DICTIONARY '%s' in DB %d", d.Name, d.DB)
	}
	for _, problem := range set.Invalid() {
		c.say("clusternode cannot use %s", problem)
	}
}

// valkeyIndexes names the indexes in the record of valkey-search.
func (c *fileCheck) valkeyIndexes(record []byte) {
	set, skipped := catalog.ReadValkey(record)
	c.searchIndexes(set.Encode())
	for _, s := range skipped {
		c.say("clusternode skips the search index %s. Create it again with FT.CREATE", s)
	}
}

// maxUnsupportedShown is how many keys of unsupported types are named.
const maxUnsupportedShown = 100

// value reads the value of a key and gives it back.
func (c *fileCheck) value(it rdb.Item) error {
	c.doing = "read-object-value"
	if it.Module {
		if c.unsupported++; c.unsupported <= maxUnsupportedShown {
			c.say("%v", it.Unsupported)
		}
		if err := c.in.Pass(); err != nil {
			return err
		}
	} else {
		v, err := c.in.Value(c.space, &rdb.DefaultLimits)
		if errors.Is(err, rdb.ErrEmpty) {
			c.empty++
			return nil
		}
		if err != nil {
			return err
		}
		if v.Type == object.TypeHash && v.Enc != object.EncListpack {
			h := object.HashOf(c.space, v.Enc, v.Bytes)
			if h.FirstExpire() != 0 {
				c.fieldExpires++
			}
		}
		v.Free(c.space)
	}
	c.keys++
	if it.HasExpire {
		c.expires++
		if it.ExpireAt < c.now {
			c.expired++
		}
	}
	c.key, c.doing = nil, "read-type"
	return nil
}

// failed prints what is wrong, in the words of redis-check-rdb where it has
// such.
func (c *fileCheck) failed(err error) {
	c.report("--- RDB ERROR DETECTED ---")
	var version *rdb.VersionError
	switch {
	case errors.Is(err, rdb.ErrChecksum):
		c.doing = "check-sum"
		c.say("RDB CRC error")
	case errors.Is(err, rdb.ErrNoFile) && !rdb.IsUnsupported(err):
		c.say("Wrong signature trying to load DB from file")
	case errors.As(err, &version):
		c.say("%v", version)
	case errors.Is(err, io.ErrUnexpectedEOF):
		c.say("Unexpected EOF reading RDB file")
	default:
		c.say("%s", strings.TrimPrefix(err.Error(), "rdb: "))
	}
	c.printf("[additional info] While doing: %s", c.doing)
	if c.key != nil {
		c.printf("[additional info] Reading key '%s'", safetext.Line(string(c.key)))
		form, name := c.in.Form()
		c.printf("[additional info] Reading type %d (%s)", form, name)
	}
}

// counts prints the totals; what Redis 7.2 does not count is printed only if
// there is any.
func (c *fileCheck) counts() {
	c.printf("[info] %d keys read", c.keys)
	c.printf("[info] %d expires", c.expires)
	c.printf("[info] %d already expired", c.expired)
	if c.fieldExpires > 0 {
		c.printf("[info] %d subexpires", c.fieldExpires)
	}
	if c.empty > 0 {
		c.printf("[info] %d empty keys, which a server passes over", c.empty)
	}
	if c.libraries > 0 {
		c.printf("[info] %d libraries of functions read", c.libraries)
	}
}

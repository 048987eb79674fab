package main

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"clusternode/arena"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/encoding/safetext"
	"clusternode/object"
	"clusternode/rdb"
)

func checkRDBCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check-rdb FILE",
		Short: "validate an RDB file",
		Long: `Validates an RDB file, as redis-check-rdb does, and prints its metadata and key
counts. For a corrupt file, it prints the offset, key and type at which decoding
failed. It holds one value in memory at a time and skips module data.

It names keys whose type is not supported: arrays, vector sets and module types.
The exit status is 0 if the file is valid and has no such key, and 1 otherwise.`,
	}
}

// runCheckRDB is the verb check-rdb; it returns the exit status.
func runCheckRDB(args []string, stdout, stderr io.Writer) int {
	if len(args) != 1 {
		fmt.Fprint(stderr, cmdhelp.Text(checkRDBCommand()))
		return 1
	}
	f, err := os.Open(args[0])
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	defer f.Close()
	if c := newFileCheck(f, stdout); !c.run(args[0]) || c.unsupported > 0 {
		return 1
	}
	return 0
}

// fileCheck is what has been seen of a file.
type fileCheck struct {
	out                            io.Writer
	in                             *rdb.FileReader
	now                            int64 // unix milliseconds
	doing                          string
	key                            []byte // the one being read; nil: none
	keys, expires, expired         int
	fieldExpires, libraries, empty int
	unsupported                    int // keys
	space                          *object.Space
}

// newFileCheck checks what is read from in, and prints to out.
func newFileCheck(in io.Reader, out io.Writer) *fileCheck {
	c := &fileCheck{out: out, in: rdb.NewFileReader(in), now: time.Now().UnixMilli()}
	// The reader does not learn the size: what is missing is then found where the
	// file ends and not where it promises too much.
	c.in.PassModules()
	return c
}

// run reads the file and reports whether it is whole.
func (c *fileCheck) run(name string) bool {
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

// say prints a line with the offset.
func (c *fileCheck) say(format string, args ...any) {
	fmt.Fprintf(c.out, "[offset %d] %s\n", c.in.Offset(), safetext.Line(fmt.Sprintf(format, args...)))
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
		c.say("AUX FIELD %s = '%s'", it.Name, it.Text)
	case rdb.ItemDB:
		c.say("Selecting DB ID %d", it.DB)
	case rdb.ItemModuleAux:
		c.say("MODULE AUX for: %s", it.Name)
	case rdb.ItemSlotImport:
		c.say("%v", rdb.ErrSlotImport)
	case rdb.ItemFunction:
		c.libraries++
	case rdb.ItemKey:
		return c.value(it)
	}
	return nil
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
	fmt.Fprintln(c.out, "--- RDB ERROR DETECTED ---")
	var version *rdb.VersionError
	switch {
	case errors.Is(err, rdb.ErrChecksum):
		c.doing = "check-sum"
		c.say("RDB CRC error")
	case errors.Is(err, rdb.ErrNoFile):
		c.say("Wrong signature trying to load DB from file")
	case errors.As(err, &version):
		c.say("%v", version)
	case errors.Is(err, io.ErrUnexpectedEOF):
		c.say("Unexpected EOF reading RDB file")
	default:
		c.say("%s", strings.TrimPrefix(err.Error(), "rdb: "))
	}
	fmt.Fprintf(c.out, "[additional info] While doing: %s\n", c.doing)
	if c.key != nil {
		fmt.Fprintf(c.out, "[additional info] Reading key '%s'\n", safetext.Line(string(c.key)))
		form, name := c.in.Form()
		fmt.Fprintf(c.out, "[additional info] Reading type %d (%s)\n", form, name)
	}
}

// counts prints the totals; what Redis 7.2 does not count is printed only if
// there is any.
func (c *fileCheck) counts() {
	fmt.Fprintf(c.out, "[info] %d keys read\n[info] %d expires\n[info] %d already expired\n", c.keys, c.expires, c.expired)
	if c.fieldExpires > 0 {
		fmt.Fprintf(c.out, "[info] %d subexpires\n", c.fieldExpires)
	}
	if c.empty > 0 {
		fmt.Fprintf(c.out, "[info] %d empty keys, which a server passes over\n", c.empty)
	}
	if c.libraries > 0 {
		fmt.Fprintf(c.out, "[info] %d libraries of functions read\n", c.libraries)
	}
}

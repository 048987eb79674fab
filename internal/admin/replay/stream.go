package replay

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/search/catalog"
	"clusternode/resp"
)

var commandTable = sync.OnceValue(func() *core.Table { return core.NewTable(nil, families.All()...) })

// CommandNames returns the full names of this release's commands, such as "config|get".
func CommandNames() map[string]bool {
	names := map[string]bool{}
	for _, spec := range commandTable().Specs() {
		names[spec.FullName()] = true
	}
	return names
}

var errMalformed = errors.New("a command is malformed")

// readStream copies the commands that change the job's slots to the journals.
func (j *job) readStream() error {
	if !validDB(j.db) {
		return fmt.Errorf("database %d is out of range", j.db)
	}
	limits := resp.AuthenticatedLimits(math.MaxInt / 2)
	var parser resp.Parser
	var args [][]byte
	buf := make([]byte, 0, 4*bufferSize)
	for j.ctx.Err() == nil {
		buf = slices.Grow(buf, bufferSize)
		n, readErr := j.Stream.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		rest := buf
		for len(rest) > 0 {
			var err error
			if args, n, err = parser.Next(rest, args[:0], &limits); err != nil {
				return err
			}
			if n == 0 {
				break
			}
			if err := j.command(args, rest[:n]); err != nil {
				return err
			}
			rest = rest[n:]
		}
		if len(rest) < len(buf) {
			buf = buf[:copy(buf, rest)]
		}
		switch {
		case readErr == io.EOF && (len(buf) > 0 || j.inMulti):
			return errors.New("it ends inside a command or a transaction")
		case readErr == io.EOF:
			return nil
		case readErr != nil:
			return readErr
		case len(buf) > j.maxValue:
			return j.tooLong("a command")
		}
	}
	return j.ctx.Err()
}

// command handles one command, of which raw are the bytes. The archive is untrusted, so only changes of keys and
// libraries may reach the server. It has no other client, so transactions need no MULTI and EXEC.
func (j *job) command(args [][]byte, raw []byte) (err error) {
	if len(args) == 0 {
		return nil
	}
	if len(j.Renamed) > 0 {
		raw = j.undoRename(args, raw)
	}
	spec, _ := commandTable().Resolve(args)
	switch {
	case spec == nil:
		return fmt.Errorf("the command %.40q is unknown: use a newer clusternode, or --rename-command if the nodes had renamed it", args[0])
	case raw[0] != '*' || !spec.ArityOK(len(args)):
		return errMalformed
	}
	switch spec.FullName() {
	case catalog.Carrier:
		if len(args) == 2 && catalog.IsMessage(args[1]) {
			j.indexes.steps = append(j.indexes.steps, indexStep{message: string(args[1])})
		}
		return nil
	case "replconf", "publish", "spublish", "script|load", "script|flush":
		return nil
	case "multi", "exec":
		j.inMulti = spec.Name == "multi"
		return nil
	case "select":
		j.db, err = parseDB(args[1])
		return err
	case "function|load", "function|delete", "function|flush", "function|restore":
		return j.code.add(record{unit: functionsUnit}, raw)
	case "flushall":
		if err := checkFlush(args); err != nil {
			return err
		}
		j.origins.flushed = true
		j.indexes = indexChanges{flushed: true}
		if j.writes.size > 0 && j.tenants.size == 0 {
			*j.groups = groups{}
		}
		return j.writes.reset()
	case "flushdb":
		if err := checkFlush(args); err != nil || !j.covers(j.db) {
			return err
		}
		j.origins.changed[j.db] = noOrigin
		j.indexes.steps = append(j.indexes.steps, indexStep{db: j.db})
		return j.addWrite(record{unit: everyUnit}, raw)
	case "swapdb":
		a, errA := parseDB(args[1])
		b, errB := parseDB(args[2])
		j.origins.swap(a, b)
		return errors.Join(errA, errB, j.writes.add(record{unit: everyUnit}, raw))
	case "del", "unlink":
		return j.eachKey("DEL", args[1:], 1)
	case "mset", "msetnx": // MSETNX is replicated only if it has set its keys.
		return j.eachKey("SET", args[1:], 2)
	case "ts.madd":
		j.linking = true
		return j.eachKey(string(args[0]), args[1:], 3)
	}
	// Some reads are replicated too: PFCOUNT stores its result in the value.
	usesKeys := spec.Is(core.Write|core.ReadOnly) && len(spec.Keys) > 0
	if !usesKeys || spec.Cats&core.CatScripting != 0 || spec.Name == "migrate" {
		return fmt.Errorf("%s is not a data command, so it is not replayed", strings.ToUpper(strings.ReplaceAll(spec.FullName(), "|", " ")))
	}
	if !j.covers(j.db) {
		return nil
	}
	return j.write(spec, args, raw)
}

// checkFlush refuses an unknown option, which may have limited the deletion.
func checkFlush(args [][]byte) error {
	for _, option := range args[1:] {
		if !core.EqualFold(option, "sync") && !core.EqualFold(option, "async") {
			return fmt.Errorf("%.40s has the unknown option %.40q: use a newer clusternode", args[0], option)
		}
	}
	return nil
}

// undoRename gives a command its original name, and returns its bytes.
func (j *job) undoRename(args [][]byte, raw []byte) []byte {
	name, ok := j.Renamed[strings.ToLower(string(args[0]))]
	if !ok {
		return raw
	}
	args[0] = []byte(name)
	w := j.begin(name, len(args)-1)
	for _, arg := range args[1:] {
		w.Bulk(arg)
	}
	return w.Buf
}

func parseDB(arg []byte) (int, error) {
	n, ok := resp.ParseInt(arg)
	if !ok || !validDB(int(n)) {
		return 0, fmt.Errorf("database %.40q is out of range", arg)
	}
	return int(n), nil
}

// eachKey writes one command for each key, so that the keys need not share a group.
func (j *job) eachKey(name string, args [][]byte, perKey int) error {
	if len(args)%perKey != 0 {
		return errMalformed
	}
	for own := range slices.Chunk(args, perKey) {
		k := identify(j.Pinning, j.db, own[0])
		if !j.Slots.Has(k.slot) || !j.covers(j.db) {
			continue
		}
		j.groups.use(k)
		w := j.begin(name, perKey)
		for _, arg := range own {
			w.Bulk(arg)
		}
		if err := j.addWrite(record{unit: k.unit()}, w.Buf); err != nil {
			return err
		}
	}
	return nil
}

// begin starts a command in the scratch buffer.
func (j *job) begin(name string, args int) *resp.Writer {
	w := &j.scratch
	w.Buf = w.Buf[:0]
	w.Array(1 + args)
	w.BulkString(name)
	return w
}

// write copies a command with keys. Its bytes stay the same, because the letter case of a JSON command selects a dialect.
func (j *job) write(spec *core.Spec, args [][]byte, raw []byte) error {
	var ok bool
	if j.keys, ok = spec.Replayed().KeyPositions(args, j.keys[:0]); !ok || len(j.keys) == 0 {
		return errMalformed
	}
	first := identify(j.Pinning, j.db, args[j.keys[0].Arg])
	wanted := j.Slots.Has(first.slot)
	for _, position := range j.keys[1:] {
		k := identify(j.Pinning, j.db, args[position.Arg])
		if j.Slots.Has(k.slot) != wanted {
			return fmt.Errorf("%s uses both slot %d and slot %d, which are not restored together", strings.ToUpper(spec.Name), first.slot, k.slot)
		}
		if wanted {
			j.groups.use(k)
			j.groups.join(first.unit(), k.unit())
		}
	}
	if !wanted {
		return nil
	}
	j.groups.use(first)
	j.linking = j.linking || spec.Links != nil
	if strings.HasPrefix(spec.Name, "restore") {
		if err := j.joinLinked(first, j.db, args[3]); err != nil {
			return err
		}
	}
	if spec.Roams != nil && spec.Roams(args) { // SORT with BY or GET reads keys that it does not name.
		j.groups.useSlot(first.slot)
		j.groups.all = j.Standalone
	}
	return j.addWrite(record{unit: first.unit(), expands: len(j.keys) > 1 || expands(spec.Name)}, raw)
}

// expands reports whether a short command can create a large value, as BF.RESERVE does.
func expands(name string) bool {
	switch name {
	case "setrange", "setbit", "bitfield", "vadd":
		return true
	}
	return strings.IndexByte(name, '.') >= 0
}

package datasync

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/keyspec"
	"clusternode/internal/encoding/idmp"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
	"clusternode/slots"
)

// recorder is a target that notes commands, and the Host of a shard.
type recorder struct {
	Host
	commands []string
	reply    func(command string) string
	old      bool // it has the commands of Redis 7.2

	mu          sync.Mutex // guards differences
	differences []Difference

	leftOut []string // commands, with the reasons
	stale   []string // keys, sorted
}

func (r *recorder) LeftOut(command, why string) { r.leftOut = append(r.leftOut, command+": "+why) }

func (r *recorder) DialReader(context.Context, string) (*client.Conn, error) {
	return nil, errors.New("there is no source")
}

// commandTable describes commands as COMMAND does. Each has a name, and the positions of its first and last key.
// The first key of a name that ends with "store" is written, and its others are read.
func commandTable(commands string) keyspec.Table {
	value := func(parts ...any) (v resp.Value) {
		for _, part := range parts {
			inner, nested := part.(resp.Value)
			if !nested {
				inner.Str = fmt.Sprint(part)
			}
			v.Elems = append(v.Elems, inner)
		}
		return v
	}
	spec := func(flag string, first, last int) resp.Value {
		return value("flags", value(flag), "begin_search", value("spec", value("index", first)), "find_keys", value("spec", value("lastkey", last, "keystep", 1)))
	}
	var reply resp.Value
	for command := range strings.SplitSeq(commands, ",") {
		name, first, last := "", 1, 1
		_, _ = fmt.Sscan(command, &name, &first, &last) // The positions are optional.
		specs := value(spec("RW", first, last-first))
		if strings.HasSuffix(name, "store") && last < 0 {
			specs = value(spec("OW", 1, 0), spec("RO", 2, -1))
		}
		reply.Elems = append(reply.Elems, value(name, 0, value("write"), first, last, 1, value(), value(), specs, value()))
	}
	return keyspec.Parse(reply)
}

func (r *recorder) Clear(_ context.Context, db int64, only *slots.Set) error {
	r.commands = append(r.commands, fmt.Sprint("(clear ", db, " of ", only.Len(), ")"))
	return nil
}

func (r *recorder) Shifted(int64, []byte, TTLKind) {}

func (r *recorder) Differs(why Difference, _ []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.differences = append(r.differences, why)
}

func (r *recorder) FunctionsChanged() {}
func (r *recorder) IndexesChanged()   {}

func (r *recorder) serve(c net.Conn) {
	replies := make(chan string, 4*batchCommands)
	defer close(replies)
	go func() {
		for reply := range replies {
			_, _ = io.WriteString(c, reply) // The test may have closed the pipe.
		}
	}()
	for in := bufio.NewReader(c); ; {
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, e.Str)
		}
		command, reply := strings.Join(words, " "), "+OK\r\n"
		r.commands = append(r.commands, command)
		if r.reply != nil {
			reply = r.reply(command)
		}
		replies <- reply
	}
}

func encode(commands string) []byte {
	var w resp.Writer
	for command := range strings.SplitSeq(commands, ";") {
		w.Strings(strings.Fields(command))
	}
	return w.Buf
}

// translate applies a stream for a shard that owns every slot but that of the key "foreign".
func (r *recorder) translate(stream []byte, importMode bool) error {
	ctx, abandon := context.WithCancelCause(context.Background())
	near, far := net.Pipe()
	served := make(chan struct{})
	go func() { r.serve(far); close(served) }()
	owned := slots.Full()
	owned.Remove(slots.Of([]byte("foreign")))
	target := &Target{
		ImportMode: importMode, MaxArgument: 1 << 30, Versions: []int{14},
		Converter: dumpconv.NewConverter(),
		Commands: commandTable("set,incr,lset,expire,pexpireat,xadd,xtrim,xgroup 2 2,restore,rename 1 2," +
			"eval 0 0,sunionstore 1 -1,sort 1 -1,zinterstore"),
	}
	defer target.Converter.Close()
	if !r.old {
		maps.Copy(target.Commands, commandTable("hpexpireat,hsetex,xdelex,xnack,xcfgset,xidmprecord"))
	}
	source := &Source{Method: PSYNC, Commands: commandTable("xnack,newstore 1 -1")}
	a := &applier{Shard: NewShard(r, owned, source, target, false), ctx: ctx, out: newRouter(ctx, abandon, r.Differs, owned, []Primary{{Addr: "node", Slots: slots.Full(), Conn: near}})}
	a.out.stale.limit = 1 << 20
	defer func() { r.stale = slices.Sorted(maps.Keys(a.out.stale.copies)) }()
	defer func() { abandon(nil); a.out.close(); a.close(); <-served }()
	in := &commandReader{in: bufio.NewReader(strings.NewReader(string(stream)))}
	for in.offset < int64(len(stream)) {
		if err := a.applyCommand(in); err != nil {
			return err
		}
	}
	return a.out.wait()
}

func TestTranslate(t *testing.T) {
	large := strings.Repeat("x", blobMemory+1)
	foreign := fmt.Sprint(slots.Of([]byte("foreign")))
	auto := string(idmp.Auto([][]byte{[]byte("f"), []byte("v")}))
	for stream, want := range map[string]string{
		"PING; REPLCONF GETACK *; PUBLISH c m; INCR a":                  "incr a",
		"SELECT 3; INCR a; INCR b; SELECT 0; INCR a":                    "select 3; incr a; incr b; select 0; incr a",
		"set a 2 ifeq 1 keepttl; SET a 1 NX GET PXAT 5":                 "set a 2 KEEPTTL; set a 1 PXAT 5",
		"SET a 1 KEEPTTL IFEQ; SET a 2 IFNE 7-bytes":                    "set a 1 KEEPTTL; set a 2",
		"LSET a -2 x; LSET a 4294967297 y; DELEX a IFNE 1; DELEX b":     "lset a -2 x; lset a 1 y; del a; del b",
		"SET a " + large + " XX":                                        "set a " + large,
		"MULTI; INCR {a}1; INCR {a}2; INCR b; EXEC; INCR b":             "multi; incr {a}1; incr {a}2; exec; multi; incr b; exec; incr b",
		"MSET {a}1 x {a}2 y b z":                                        "multi; set {a}1 x; set {a}2 y; exec; multi; set b z; exec",
		"msetex 2 {a}1 x {a}2 " + large + " nx PXAT 7":                  "multi; set {a}1 x PXAT 7; set {a}2 " + large + " PXAT 7; exec",
		"DEL a foreign; DELIFEQ b v; UNLINK foreign":                    "multi; del a; exec; del b",
		"PEXPIREAT a 9 gt; HPEXPIREAT h 9 nx FIELDS 1 f":                "pexpireat a 9; hpexpireat h 9 nx FIELDS 1 f",
		"hsetex h fxx fields 1 pxat 1 PXAT 9":                           "hsetex h fxx PXAT 9 FIELDS 1 pxat 1",
		"XGROUP CREATE s g 0; XADD s MAXLEN = 5 1-1 idmp 2":             "xgroup CREATE s g 0; xadd s maxlen 5 1-1 idmp 2",
		"INCR a; FLUSHALL ASYNC; SELECT 2; FLUSHDB; INCR a":             "incr a; (clear -1 of 16383); (clear 2 of 16383); select 2; incr a",
		"MULTI; INCR a; FLUSHALL; FUNCTION FLUSH; INCR a; EXEC":         "multi; incr a; exec; (clear -1 of 16383); multi; incr a; exec",
		"CLUSTER FLUSHSLOT 5 ASYNC; CLUSTER FLUSHSLOT " + foreign:       "(clear -1 of 1)",
		"TRIMSLOTS RANGES 1 " + foreign + " " + foreign:                 "",
		"HPEXPIREAT h 9 FIELDS 1 f XX; HPEXPIREAT h 9 XX GT FIELDS 1 f": "hpexpireat h 9 xx FIELDS 1 f; hpexpireat h 9 gt FIELDS 1 f",
		"HSETEX h NX FIELDS 1 f v; HGETDEL h FIELDS 2 f g":              "hset h f v; hdel h f g",
		"XTRIM s MAXLEN = 4 LIMIT 100; XTRIM s MINID 4 KEEPREF":         "xtrim s maxlen 4; xtrim s minid 4",
		"XADD s NOMKSTREAM MAXLEN = 6 LIMIT 9 DELREF 8 f v":             "xadd s maxlen 6 delref 8 f v",
		"XADD s IDMP p i MAXLEN ~ 1 * f v; XADD s IDMPAUTO p * f v":     "",
		"XADD s IDMP P * MAXLEN 0 5-1 f v":                              "multi; xadd s 5-1 f v; xidmprecord s P * 5-1; xtrim s maxlen 0; exec",
		"XADD s IDMPAUTO p 5-1 f v":                                     "multi; xadd s 5-1 f v; xidmprecord s p " + auto + " 5-1; exec",
		"RESTORE a 7 \x00\x02ab\x0e\x00checksum ABSTTL":                 "multi; restore a 7 \x00\x02ab\x0e\x00checksum ABSTTL REPLACE; exec",
	} {
		r := new(recorder)
		require.NoError(t, r.translate(encode(stream), true), shown([]byte(stream)))
		require.Equal(t, want, strings.Join(r.commands, "; "))
		require.Empty(t, r.differences)
	}
}

func TestTranslateForOldTarget(t *testing.T) {
	r := &recorder{old: true}
	stream := "XADD s IDMP p i ACKED 5-1 f v; XCFGSET s IDMP-MAXSIZE 5; XIDMPRECORD s p i 5-1; HSETEX h KEEPTTL FIELDS 1 f 1.5"
	require.NoError(t, r.translate(encode(stream), true))
	require.Equal(t, []string{"xadd s 5-1 f v", "hset h f 1.5"}, r.commands)
	require.Equal(t, []Difference{noIdempotency, noIdempotency, noIdempotency}, r.differences)
	for stream, want := range map[string]string{
		"XTRIM s MAXLEN 1 DELREF":      "xtrim: the target does not have the option DELREF",
		"XNACK s g FAIL IDS 1 1":       "xnack: the target does not have it",
		"HSETEX s PXAT 5 FIELDS 1 f v": "hsetex: the target does not have it",
	} {
		r := &recorder{old: true}
		require.NoError(t, r.translate(encode(stream), true))
		require.Contains(t, strings.Join(r.leftOut, ""), want)
		require.Equal(t, []string{"s"}, r.stale)
	}
}

func TestTranslateLeavesOut(t *testing.T) {
	for _, c := range []struct{ stream, sent, stale, why string }{
		{"XADD s * f v; XADD s 9 f v; INCR a", "incr a", "s", "no explicit ID"},
		{"XTRIM s MAXLEN ~ 1", "", "s", "approximately"},
		{"XTRIM s NEW", "", "s", `option "new" is unknown`},
		{"SET a 1 EX 5; EXPIRE b 5", "", "a b", "absolute milliseconds"},
		{"SET a 1 IFEQ KEEPTTL", "", "a", "the operand of a comparison"},
		{"RESTORE a 0 x NEW; INCR b", "incr b", "a", `"new" is unknown`},
		{"MSETEX 2 a 1 b 2 NEW; INCR c", "incr c", "a b", `"new" is unknown`},
		{"RENAME {a}1 {a}2; RENAME a b; MSET a 1 c 2; DEL b", "rename {a}1 {a}2; multi; set c 2; exec", "a b", "several slots"},
		// Keys that are only read stay exact. Those that are computed from a stale key do not.
		{"NEWSTORE {a}1 {a}2; INCR {a}2; SUNIONSTORE {a}3 {a}1 {a}2; SUNIONSTORE {a}4 {a}2", "incr {a}2; sunionstore {a}4 {a}2", "{a}1 {a}3", "does not have it"},
		{"SUNIONSTORE {a}1 b; COPY {a}1 {a}2 DB 3; COPY {a}4 {a}1; MOVE {a}1 2; MOVE b 2", "move b 2", "{a}1 {a}2", "several slots"},
		{"SORT {a}1 BY nosort STORE {a}2; SORT {a}1 GET w_* STORE {a}3; SORT {a}1 STORE {a}4 STORE b", "sort {a}1 BY nosort STORE {a}2", "b {a}3", "several slots"},
		{"ZINTERSTORE {a}1 1 {a}2 WEIGHTS 2; ZINTERSTORE {a}3 1 {a}2 WEIGHTS 0",
			"zinterstore {a}1 1 {a}2 WEIGHTS 2", "{a}3", "version"},
		{"MULTI; INCR a; NEWSTORE b c; INCR a; EXEC", "multi; incr a; incr a; exec", "b", "does not have it"},
	} {
		r := new(recorder)
		require.NoError(t, r.translate(encode(c.stream), true), c.stream)
		require.Equal(t, c.sent, strings.Join(r.commands, "; "))
		require.Equal(t, c.stale, strings.Join(r.stale, " "))
		require.Contains(t, strings.Join(r.leftOut, ""), c.why)
	}
}

// An unknown option reaches the target, or makes the key or the whole shard be copied again.
func TestTranslateDropsNoOption(t *testing.T) {
	for command := range strings.SplitSeq("INCR a; SET a 1; SET a 1 IFEQ 0; MSET a 1; MSETEX 1 a 1; LSET a 0 x; "+
		"DELEX a; DELEX a IFEQ 1; DELIFEQ a 1; PEXPIREAT a 9; PEXPIREAT a 9 GT; RENAME a {a}2; MOVE a 1; "+
		"COPY a {a}2; COPY a {a}2 DB 1 REPLACE; RESTORE a 0 \x00\x02ab\x0e\x00checksum; SORT a STORE {a}2; "+
		"HPEXPIREAT a 9 FIELDS 1 f; HSETEX a FIELDS 1 f v; HGETDEL a FIELDS 1 f; XADD a 1-1 f v; XTRIM a MAXLEN 1; "+
		"XCFGSET a; FLUSHALL; FLUSHDB SYNC; CLUSTER FLUSHSLOT 5; SWAPDB 0 1; TRIMSLOTS RANGES 0", ";") {
		r := new(recorder)
		err := r.translate(encode(command+" NEWOPTION"), true)
		forwarded := strings.Contains(strings.Join(r.commands, " "), "NEWOPTION")
		require.True(t, err != nil || forwarded || slices.Contains(r.stale, "a"), "%s gives %q", command, r.commands)
	}
}

func TestTranslateReportsDifferences(t *testing.T) {
	testrun.Tier2(t)
	for stream, want := range map[string]Difference{
		"XTRIM s MAXLEN 7 ACKED":                                  inexactTrim,
		"XTRIM s MINID = 7 ACKED":                                 inexactTrim,
		"XADD s MINID = 5-0 DELREF 9-0 f v":                       inexactTrim,
		"XADD s IDMPAUTO p 9-0 f " + strings.Repeat("x", maxWord): largeIdempotentEntry,
	} {
		r := new(recorder)
		require.NoError(t, r.translate(encode(stream), true))
		require.Equal(t, []Difference{want}, r.differences)
	}
	r := &recorder{reply: func(string) string { return "*3\r\n:1\r\n-" + staleRecordReply + "\r\n:1\r\n" }}
	require.NoError(t, r.translate(encode("INCR a; INCR b"), true))
	require.Equal(t, []Difference{staleRecord, staleRecord}, r.differences)
}

func TestTranslateShiftsExpiry(t *testing.T) {
	r := new(recorder)
	require.NoError(t, r.translate(encode("SET a 1 PXAT 5; PEXPIREAT a 5; HPEXPIREAT h 5 FIELDS 1 f; HSETEX h PXAT 5 FIELDS 1 f v; MSETEX 1 a 1 PXAT 5"), false))
	require.Equal(t, 5, strings.Count(strings.Join(r.commands, " "), fmt.Sprint(" ", expiryShift+5)), r.commands)
	require.ErrorContains(t, r.translate(encode(fmt.Sprint("PEXPIREAT a ", expiryShift+5)), false), "sync reserves")
	for _, at := range []int64{1, 1798240713680, expiryShift - 1, 2 * expiryShift, 1<<63 - 1} {
		shifted, err := shiftExpiry(at)
		require.NoError(t, err)
		original, _ := OriginalExpiry(shifted)
		require.Equal(t, at, original)
		_, again := OriginalExpiry(original)
		require.False(t, again)
	}
}

func TestTranslateStops(t *testing.T) {
	for stream, want := range map[string]string{
		"INCR foreign":            "being resharded",
		"TRIMSLOTS RANGES 1 0 5":  "being resharded",
		"CLUSTER SYNCSLOTS CONF":  "being resharded",
		"CLUSTER FLUSHSLOT 16384": "out of range",
		"EVAL x 0":                "does not tell its keys",
		"UNHEARD a":               "--method scan",
		"RENAME a foreign":        "being resharded",
		"MSET a 1 b":              "too few arguments",
	} {
		err := new(recorder).translate(encode(stream), true)
		require.ErrorContains(t, err, want)
		require.False(t, IsTransient(err), stream)
	}
}

func TestReplies(t *testing.T) {
	for _, c := range []struct {
		stream, reply, want string
		transient           bool
	}{
		{"INCR a", "-ERR syntax error\r\n", `refused INCR of key "a": ERR syntax error`, false},
		{"INCR a", "*2\r\n$3\r\n-no\r\n-WRONGTYPE no\r\n", "WRONGTYPE", false},
		{"INCR a", "-MOVED 1 other:1\r\n", "MOVED", true},
		{"INCR a", "*2\r\n-" + staleRecordReply + "\r\n-OOM no\r\n", "raise maxmemory", false},
		{"SELECT 9; INCR a", "-ERR DB index is out of range\r\n", "cluster-databases", false},
	} {
		err := (&recorder{reply: func(string) string { return c.reply }}).translate(encode(c.stream), true)
		require.ErrorContains(t, err, c.want)
		require.Equal(t, c.transient, IsTransient(err), c.reply)
	}
}

func FuzzTranslate(f *testing.F) {
	f.Add(encode("MULTI; SET a 1 PXAT 5; MSETEX 1 a b KEEPTTL; HSETEX h FIELDS 1 f v; EXEC; XADD s MAXLEN ~ 1 1-1 f v"))
	f.Add(encode("RESTORE a 5 \x16\x01\x00\x01f\x01v\x0c\x00checksum ABSTTL; XGROUP CREATE s g 0; DEL a b"))
	f.Add(encode("XADD s IDMPAUTO p MINID = 1 LIMIT 5 ACKED 1-1 f v; HPEXPIREAT h 5 FIELDS 1 f NX; CLUSTER FLUSHSLOT 1; TRIMSLOTS RANGES 1 5 4"))
	f.Add(encode("NEWSTORE a b c; RENAME a b; COPY b c DB 1 REPLACE; MOVE c 2; SUNIONSTORE d a"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		r := new(recorder)
		if r.translate(stream, false) == nil {
			for _, command := range r.commands {
				require.NotEmpty(t, command)
			}
		}
		_, _ = skipReply(bufio.NewReader(strings.NewReader(string(stream))), 0) // It must not panic.
	})
}

func TestTranslateSearchCommands(t *testing.T) {
	r := new(recorder)
	require.NoError(t, r.translate(encode("FT._CREATEIFNX i SCHEMA t TEXT; _FT.SYNUPDATE i g a; FT.DICTADD d w; FT._DROPINDEXIFX i; INCR a"), true))
	require.Equal(t, []string{"incr a"}, r.commands)
	require.True(t, IsTransient(r.translate(encode("FT._DROPINDEXIFX i DD"), true)))
}

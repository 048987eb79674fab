package stream

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
	"clusternode/resp"
)

// farMillis is a time in the future: XADD * after it gives the same IDs on every
// server, and their idempotency records never expire.
const farMillis = "99999999999999"

// streamHistory returns random commands on the stream s whose replies depend on
// the clock only in idle times.
func streamHistory(seed uint64, steps int) [][]string {
	r := rand.New(rand.NewPCG(seed, 88))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	added := 1
	id := func() string { return fmt.Sprint(farMillis, "-", max(0, added-r.IntN(14))) }
	ids := func() string { return pick("IDS 1 "+id(), "IDS 3 "+id()+" "+id()+" "+id()) }
	policy := func() string { return pick("", "KEEPREF", "DELREF", "ACKED", "ACKED") }
	trim := func() string {
		by := pick("MAXLEN %s "+strconv.Itoa(r.IntN(14)), "MINID %s "+id())
		return pick(fmt.Sprintf(by, "="), fmt.Sprintf(by, "~")+pick("", " LIMIT "+strconv.Itoa(r.IntN(10)))) + " " + policy()
	}
	lines := []string{"XADD s " + farMillis + "-0 f v", "XGROUP CREATE s g 0", "XGROUP CREATE s h 0"}
	for step := range steps {
		group, consumer, line := pick("g", "h"), pick("a", "b"), ""
		switch r.IntN(21) {
		case 0, 1, 2, 3, 4, 5:
			added++
			line = "XADD s " + pick("", "", "", "", "IDMP "+pick("p", "q")+" "+strconv.Itoa(r.IntN(6)), "IDMPAUTO p") +
				" " + pick("", "", "", "", "", trim()) + " * field " + strconv.Itoa(r.IntN(6))
		case 6, 7, 8, 9:
			line = "XREADGROUP GROUP " + group + " " + consumer + " COUNT 3 " + pick("", "CLAIM 100000000") + pick("", "", " NOACK") + " STREAMS s >"
		case 10, 11:
			line = "XNACK s " + group + " " + pick("SILENT", "FAIL", "FATAL") + " " + ids() + pick("", "", " FORCE", " RETRYCOUNT 7")
		case 12:
			line = "XACKDEL s " + group + " " + policy() + " " + ids()
		case 13:
			line = "XDELEX s " + policy() + " " + ids()
		case 14:
			line = "XTRIM s " + trim()
		case 15, 16:
			line = "XACK s " + group + " " + id() + " " + id() + " " + id()
		case 17:
			line = "XCLAIM s " + group + " " + consumer + " 100000000 " + id() + " TIME " + strconv.Itoa(1000+step)
		case 18:
			line = pick("XAUTOCLAIM s "+group+" "+consumer+" 100000000 0 COUNT 2", "XPENDING s "+group, "XPENDING s "+group+" IDLE 100000000 - + 9")
		case 19:
			line = pick("XCFGSET s IDMP-MAXSIZE "+pick("2", "3"), "XIDMPRECORD s q "+strconv.Itoa(r.IntN(6))+" "+id(), "XGROUP DELCONSUMER s "+group+" "+consumer)
		case 20:
			line = pick("XGROUP SETID s "+group+" "+id(), "XDEL s "+id(), "XREAD COUNT 5 STREAMS s +")
		}
		lines = append(lines, line)
	}
	var out [][]string
	for _, line := range lines {
		out = append(out, strings.Fields(line))
	}
	return out
}

// streamState prints the reply to XINFO STREAM FULL without what replicas and
// Redis 8.8 may report differently.
func streamState(v resp.Value) string {
	var b strings.Builder
	for i := 0; i+1 < len(v.Elems); i += 2 {
		name, value := v.Elems[i].Str, v.Elems[i+1]
		switch {
		case slices.Contains([]string{"radix-tree-keys", "radix-tree-nodes", "entries-read", "lag", "consumers", "iids-duplicates"}, name):
		case value.Str == "0" || strings.HasPrefix(name, "idmp-") && value.Str == "100":
		case name == "groups":
			for _, g := range value.Elems {
				b.WriteString(streamState(g))
			}
		case name == "pending":
			for _, p := range value.Elems {
				fmt.Fprintln(&b, p.Elems[0], p.Elems[1], p.Elems[3])
			}
		default:
			fmt.Fprintln(&b, name, value)
		}
	}
	return b.String()
}

var fullStreamInfo = strings.Fields("XINFO STREAM s FULL COUNT 0")

func line(n *commandtest.Node, command string) string {
	return n.Do(strings.Fields(command)...).String()
}

// newSmallPackNode is a node whose streams have many packs.
func newSmallPackNode(t *testing.T) *commandtest.Node {
	n := commandtest.NewNode(t)
	n.Ctx.Env.Settings.StreamNodeMaxEntries.Store(4)
	return n
}

func TestExtendedStreamsAreReplicatedAndRestored(t *testing.T) {
	testrun.Tier2(t)
	n, replica := newSmallPackNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
	replica.AsReplica(true)
	for seed := range uint64(10) {
		replica.Apply(n.EffectsOf("DEL", "s"))
		for _, args := range streamHistory(seed, 150) {
			n.Ctx.Now++
			replica.Ctx.Now = n.Ctx.Now
			replica.Apply(n.EffectsOf(args...))
			require.Equal(t, streamState(n.Do(fullStreamInfo...)), streamState(replica.Do(fullStreamInfo...)), "seed %d: %q", seed, args)
		}
		require.Equal(t, uncounted(n), uncounted(migrated(n)), "seed %d", seed)
		payload := n.Do("DUMP", "s").Str
		require.Equal(t, "+OK", n.Do("RESTORE", "restored", "0", payload, "REPLACE").String())
		require.Equal(t, ":1", line(n, "COPY restored copied REPLACE"))
		require.Equal(t, payload, n.Do("DUMP", "copied").Str)
	}
}

// The results are those of Redis 8.8.
func TestTrimAckedEndsInFirstPartialPack(t *testing.T) {
	for threshold, want := range map[string]string{"MAXLEN 4": ":1", "MAXLEN 2": ":3", "MINID 7": ":3"} {
		n, replica := newSmallPackNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
		replica.AsReplica(true)
		for _, command := range []string{
			"XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XADD s 4 f v", "XADD s 5 f v", "XADD s 6 f v",
			"XGROUP CREATE s g $", "XCLAIM s g c 0 1 2 3 FORCE",
		} {
			replica.Apply(n.EffectsOf(strings.Fields(command)...))
		}
		replica.Apply(n.EffectsOf(strings.Fields("XTRIM s " + threshold + " ACKED")...))
		require.Equal(t, want+"\r\n", string(n.W.Buf), threshold)
		require.Equal(t, line(n, "XRANGE s - +"), line(replica.Node, "XRANGE s - +"), threshold)
	}
}

func TestReadLastEntry(t *testing.T) {
	n := commandtest.NewNode(t)
	for _, command := range []string{"XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XDEL s 3", "XGROUP CREATE empty g 0 MKSTREAM"} {
		line(n, command)
	}
	require.Equal(t, line(n, "XREAD STREAMS s 1"), line(n, "XREAD COUNT 5 STREAMS s empty missing + + +"))
	require.Contains(t, line(n, "XREADGROUP GROUP g c STREAMS empty +"), "The + ID is meaningless")
}

// migrated is a node that got the data of n as in an atomic slot migration.
func migrated(n *commandtest.Node) *commandtest.Node {
	var out bytes.Buffer
	w := aof.NewCommandWriter(&out)
	n.WriteKeys(w, w.SelectDB)
	require.NoError(n.T, w.Close())
	return commandtest.TwinFrom(n, out.Bytes())
}

// uncounted is the state of the stream s without iids-added, which no command sets.
func uncounted(n *commandtest.Node) string {
	return regexp.MustCompile(`iids-added.*\n`).ReplaceAllString(streamState(n.Do(fullStreamInfo...)), "")
}

func TestSlotMigrationKeepsDeletedPendingEntries(t *testing.T) {
	for _, deletion := range []string{"XTRIM s MAXLEN 2", "XTRIM s MAXLEN 0", "XDEL s 1", "XDEL s 2 4", "XDEL s 1 2 3 4"} {
		n := commandtest.NewNode(t)
		for _, command := range []string{
			"XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XADD s 4 f v", "XGROUP CREATE s g 0", "XGROUP CREATE s h 1",
			"XREADGROUP GROUP g a STREAMS s >", "XREADGROUP GROUP h b STREAMS s >", "XNACK s h FAIL IDS 1 2", deletion,
		} {
			require.NotContains(t, line(n, command), "ERR")
		}
		target := migrated(n)
		require.Equal(t, uncounted(n), uncounted(target), deletion)
		require.Equal(t, line(n, "XINFO GROUPS s"), line(target, "XINFO GROUPS s"), deletion)
	}
}

// A replica that loaded a stream before it was extended must not use its own directives.
func TestIdempotencyLimitsReachReplicaAfterSync(t *testing.T) {
	n, replica := commandtest.NewNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
	line(n, "XADD s 1 f v")
	line(n, "XCFGSET s IDMP-MAXSIZE 100")
	replica.Ctx.Env.Settings.StreamIdmpMaxSize.Store(1)
	replica.AsReplica(true)
	require.Equal(t, "+OK", replica.Do("RESTORE", "s", "0", n.Do("DUMP", "s").Str).String())
	for _, iid := range []string{"i", "j"} {
		replica.Apply(n.EffectsOf("XADD", "s", "IDMP", "p", iid, "*", "f", "v"))
	}
	require.Equal(t, streamState(n.Do(fullStreamInfo...)), streamState(replica.Do(fullStreamInfo...)))
}

// redis88Stream is a DUMP of Redis 8.8. Of the entries 1-1 to 5-1, all but 4-1 are NACKed.
const redis88Stream = "1b011000000000000000010000000000000001c333404911490000001e00050100010101816102000102200a05000181620204200a0001e0010a4017a0150003e001150004a00a0101ff0505010101000005010167040104050000000000000001000000000000000100000000000000000100000000000000020000000000000001000000000000000000000000000000000300000000000000010000000000000000817fffffffffffffff00000000000000040000000000000001954f7aafa20100000100000000000000050000000000000001000000000000000000010163954f7aafa2010000954f7aafa201000001000000000000000400000000000000010400000000000000010000000000000001000000000000000200000000000000010000000000000003000000000000000100000000000000050000000000000001406440640101700001000e00b6f6fb5a2597fc1e"

func TestRestoreStreamOfRedis88(t *testing.T) {
	n := commandtest.NewNode(t)
	payload, err := hex.DecodeString(redis88Stream)
	require.NoError(t, err)
	require.Equal(t, "+OK", n.Do("RESTORE", "s", "0", string(payload)).String())
	require.Equal(t, `*[*[$"1-1" $"" :-1 :1] *[$"2-1" $"" :-1 :0] *[$"3-1" $"" :-1 :9223372036854775807]]`, line(n, "XPENDING s g - + 3"))
	require.Equal(t, 14, rdb.PayloadVersion([]byte(n.Do("DUMP", "s").Str)))
	line(n, "XAUTOCLAIM s g c 0 0")
	require.Equal(t, 11, rdb.PayloadVersion([]byte(n.Do("DUMP", "s").Str)), "nothing needs version 14 any more")
}

// extendedStream makes the stream s with all kinds of state.
func extendedStream(t testing.TB) *commandtest.Node {
	n := commandtest.NewNode(t)
	for _, command := range []string{
		"XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g nacked STREAMS s >",
		"XNACK s g FATAL IDS 2 3 1", "XCFGSET s IDMP-MAXSIZE 5", "XADD s IDMP p i * f v", "XADD s IDMPAUTO q * f v",
	} {
		require.NotContains(t, line(n, command), "ERR")
	}
	return n
}

func FuzzExtendedStreamPayload(f *testing.F) {
	payload := []byte(extendedStream(f).Do("DUMP", "s").Str)
	f.Add(payload)
	for i := len(payload) - 130; i < len(payload)-10; i += 3 {
		f.Add(slices.Delete(slices.Clone(payload), i, i+1))
	}
	n := commandtest.NewNode(f)
	n.Ctx.Env.Debug.AnySum.Store(true)
	f.Fuzz(func(t *testing.T, payload []byte) {
		n.T = t
		if !n.Do("RESTORE", "s", "0", string(payload), "REPLACE").IsError() {
			n.Do(fullStreamInfo...)
			line(n, "XREADGROUP GROUP g c CLAIM 0 STREAMS s >")
			line(n, "XTRIM s MINID 3 ACKED")
			line(n, "XSETID s 2")
			line(n, "XADD s IDMP p j * f v")
			require.Equal(t, "+OK", n.Do("RESTORE", "s", "0", n.Do("DUMP", "s").Str, "REPLACE").String())
		}
	})
}

func TestExtendedStreamInFiles(t *testing.T) {
	n := extendedStream(t)
	require.Equal(t, streamState(n.Do(fullStreamInfo...)), streamState(commandtest.TwinOf(n).Do(fullStreamInfo...)),
		"as commands")
	for _, version := range []int{0, 10} {
		var file bytes.Buffer
		w := rdb.NewFileWriter(&file, rdb.FileOptions{Version: version, ExtendedStreams: n.KS.HasExtendedStreams()})
		require.NoError(t, w.Header(nil))
		n.WriteKeys(w, func(db int) error { return w.SelectDB(db, -1, -1) })
		require.NoError(t, w.Close())
		loaded := commandtest.NewNode(t)
		loaded.LoadFile(bytes.NewReader(file.Bytes()))
		if version == 10 {
			require.Equal(t, 1, w.ReducedStreams())
			require.Equal(t, `*[:3 $"1-0" $"3-0" *[*[$"nacked" $"1"] *[$"nacked_" $"2"]]]`, line(loaded, "XPENDING s g"))
			continue
		}
		require.Zero(t, w.ReducedStreams())
		require.True(t, loaded.KS.HasExtendedStreams())
		require.Equal(t, n.Do("DUMP", "s"), loaded.Do("DUMP", "s"))

		r := rdb.NewFileReader(&file) // copying a payload skips the value
		for it, err := r.Next(); string(it.Name) != "s"; it, err = r.Next() {
			require.NoError(t, err)
		}
		payload, err := r.Payload(nil, 1<<20)
		require.NoError(t, err)
		n.Ctx.Env.Settings.RawStrings.Store(true)
		require.Equal(t, n.Do("DUMP", "s").Str, string(payload))
	}
}

func TestIdempotencyLimits(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Ctx.Env.Settings.StreamIdmpDuration.Store(5)
	line(n, "XADD s 1 f v")
	require.NotContains(t, line(n, "XINFO STREAM s"), "idmp")
	first := line(n, "XADD s IDMP p i * f v")
	n.Ctx.Now += 4999
	require.Equal(t, first, line(n, "XADD s IDMP p i * f other"))
	n.Ctx.Now++
	require.NotEqual(t, first, line(n, "XADD s IDMP p i * f v"), "expired")
	require.Contains(t, line(n, "XINFO STREAM s"), `$"idmp-duration" :5 $"idmp-maxsize" :100 $"pids-tracked" :1 $"iids-tracked" :1 $"iids-added" :2 $"iids-duplicates" :1`)

	long := strings.Repeat("x", 1000)
	for i := range 300 {
		n.Do("XADD", "s", "IDMP", "p", long+strconv.Itoa(i), "MAXLEN", "0", "*", "f", "v")
	}
	require.Contains(t, line(n, "XINFO STREAM s"), `$"iids-tracked" :100 `)
	usage := func() int {
		bytes, err := strconv.Atoi(n.Do("MEMORY", "USAGE", "s").Str)
		require.NoError(t, err)
		return bytes
	}
	require.Greater(t, usage(), 100*len(long))
	line(n, "XCFGSET s IDMP-MAXSIZE 1")
	require.Less(t, usage(), len(long))
}

// Only the primary decides whether an XADD is a duplicate.
func TestIdempotentAddFromRedis(t *testing.T) {
	n := commandtest.NewNode(t)
	n.AsReplica(true)
	line(n, "XADD s IDMP p i "+farMillis+"-1 f v")
	line(n, "XADD s IDMP p i "+farMillis+"-2 f v")
	line(n, "XADD s IDMP p unknown * f v")
	require.Equal(t, ":2", line(n, "XLEN s"))
	n.AsReplica(false)
	require.Equal(t, `$"`+farMillis+`-2"`, line(n, "XADD s IDMP p i * f v"))
}

func TestOldReplicaRefusesNewStreamState(t *testing.T) {
	n := extendedStream(t)
	payload := n.Do("DUMP", "s").Str
	n.Ctx.Env.Replicas = oldReplica("r1")
	const refusal = "-ERR Replica r1 does not support"
	for _, command := range []string{
		"XADD s IDMP p j * f v", "XNACK s g FAIL IDS 1 2", "XCFGSET s IDMP-MAXSIZE 1", "XIDMPRECORD s p j 1",
		"XTRIM s MAXLEN 0 ACKED", "XADD s ACKED MAXLEN 0 * f v",
	} {
		require.Contains(t, line(n, command), refusal, command)
	}
	require.Contains(t, n.Do("RESTORE", "s", "0", payload, "REPLACE").String(), refusal)
	require.Equal(t, payload, n.Do("DUMP", "s").Str)
	require.Equal(t, "*[:1]", line(n, "XACKDEL s g DELREF IDS 1 2"))
}

// oldReplica is the name of a replica that lacks the stream commands of Redis 8.8.
type oldReplica string

func (r oldReplica) AdmitExtendedStream(bool) string { return string(r) }

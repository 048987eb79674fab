//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/rdb"
)

// scriptDialogue records what one server answers, for comparison with another.
type scriptDialogue struct {
	*node
	c     *testserver.Conn
	steps []scriptStep
}

type scriptStep struct{ request, reply string }

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

func (d *scriptDialogue) record(request, reply string) {
	d.steps = append(d.steps, scriptStep{request, loopbackAddress.ReplaceAllString(reply, "ADDRESS")})
}

func (d *scriptDialogue) send(args ...string) testserver.Value {
	v, err := d.c.Do(args...)
	require.NoError(d.t, err, "%s: %q", d.Binary.Name, args)
	d.record(fmt.Sprintf("%q", args), string(testserver.AppendValue(nil, v)))
	return v
}

// commands sends commands whose arguments contain no spaces.
func (d *scriptDialogue) commands(lines ...string) {
	for _, line := range lines {
		d.send(strings.Fields(line)...)
	}
}

func (d *scriptDialogue) eval(body string, keys ...string) {
	d.send(append([]string{"EVAL", body, fmt.Sprint(len(keys))}, keys...)...)
}

// call runs each command in a script without declared keys.
func (d *scriptDialogue) call(lines ...string) {
	for _, line := range lines {
		d.send(append([]string{"EVAL", "return redis.call(unpack(ARGV))", "0"}, strings.Fields(line)...)...)
	}
}

var commandTimes = regexp.MustCompile(`usec=\d+,usec_per_call=[\d.]+,`)

// stats records and resets the counters of commands and errors.
func (d *scriptDialogue) stats() {
	lines := strings.Fields(commandTimes.ReplaceAllString(d.do("INFO", "commandstats", "errorstats").Str, ""))
	lines = slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "stat_") })
	slices.Sort(lines)
	d.record("statistics after "+d.steps[len(d.steps)-1].request, strings.Join(lines, " "))
	d.do("CONFIG", "RESETSTAT")
}

var scriptFlagSets = []string{"", "no-writes", "allow-oom", "allow-stale", "no-writes,allow-stale", "no-cluster", "allow-cross-slot-keys"}

// loadFlagFunctions loads the function fN for each set of flags. It runs its arguments as a command.
func (d *scriptDialogue) loadFlagFunctions() {
	code := "#!lua name=flags\nlocal function run(_, args) return redis.call(unpack(args)) end\n"
	for i, flags := range scriptFlagSets {
		if flags != "" {
			flags = "'" + strings.ReplaceAll(flags, ",", "','") + "'"
		}
		code += fmt.Sprintf("redis.register_function{function_name='f%d', callback=run, flags={%s}}\n", i, flags)
	}
	d.do("FUNCTION", "LOAD", code)
}

// withEachFlag runs each "numkeys [key ...] command" in every kind of script, alone and in MULTI.
func (d *scriptDialogue) withEachFlag(tails ...string) {
	const body = "return redis.call(unpack(ARGV))"
	heads := [][2]string{{"EVAL", body}}
	for i, flags := range scriptFlagSets {
		heads = append(heads, [2]string{"EVAL", "#!lua flags=" + flags + "\n" + body}, [2]string{"FCALL", fmt.Sprint("f", i)})
	}
	for _, head := range heads {
		for _, tail := range tails {
			for _, name := range []string{head[0], head[0] + "_RO"} {
				args := append([]string{name, head[1]}, strings.Fields(tail)...)
				d.send(args...)
				d.send("MULTI")
				d.send(args...)
				d.send("EXEC")
			}
		}
	}
}

// inRestrictedState tries all kinds of scripts after some commands have changed the server's state.
func inRestrictedState(setup ...string) func(*scriptDialogue) {
	return func(d *scriptDialogue) {
		d.loadFlagFunctions()
		port, err := testserver.FreePort()
		require.NoError(d.t, err)
		for _, line := range setup {
			d.do(strings.Fields(strings.ReplaceAll(line, "UNUSED", fmt.Sprint(port)))...)
		}
		d.withEachFlag("0 ECHO x", "1 k GET k", "1 k SET k v", "1 k DEL k", "0 PUBLISH c m", "1 h PFCOUNT h")
		d.eval("redis.call('del', 'k') return redis.call('set', 'k', 'v')")
		d.send("FUNCTION", "LOAD", oneFunction("a", "g"))
		d.commands("FCALL missing 0", "EVALSHA missing 0", "SCRIPT LOAD return", "SCRIPT EXISTS x", "SCRIPT FLUSH", "SCRIPT KILL",
			"FUNCTION STATS", "FUNCTION LIST LIBRARYNAME a", "FUNCTION RESTORE x", "FUNCTION DELETE flags", "FUNCTION FLUSH")
	}
}

func oneFunction(library, function string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() return '%s' end)", library, function, library)
}

func functionDump(libraries ...string) string {
	var code [][]byte
	for _, l := range libraries {
		code = append(code, []byte(l))
	}
	return string(rdb.AppendFunctions(nil, code, rdb.Options{}))
}

func TestScriptDialogues(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(*scriptDialogue){
		"SCRIPT":            playScriptCommands,
		"FUNCTION":          playFunctionCommands,
		"FUNCTION LOAD":     playFunctionLoad,
		"FUNCTION RESTORE":  playFunctionRestore,
		"flags":             inRestrictedState(),
		"OOM":               inRestrictedState("CONFIG SET maxmemory 1"),
		"min-replicas":      inRestrictedState("CONFIG SET min-replicas-to-write 1"),
		"read-only replica": inRestrictedState("REPLICAOF 127.0.0.1 UNUSED"),
		"writable replica":  inRestrictedState("REPLICAOF 127.0.0.1 UNUSED", "CONFIG SET replica-read-only no"),
		"stale replica":     inRestrictedState("REPLICAOF 127.0.0.1 UNUSED", "CONFIG SET replica-serve-stale-data no"),
		"inner commands":    playInnerCommands,
		"MULTI":             playScriptsInMulti,
		"statistics":        playScriptStatistics,
		"push messages":     playScriptPushes,
		"SLOWLOG":           playScriptSlowlog,
		"disk error":        playScriptsAfterFailedSave,
		"MONITOR":           playScriptMonitor,
		"effects":           playScriptEffects,
	} {
		t.Run(name, func(t *testing.T) {
			compareScriptDialogue(t, "redis72", func(bin testserver.Binary) []scriptStep {
				n := start(t, bin)
				d := &scriptDialogue{node: n, c: n.conn()}
				play(d)
				return d.steps
			})
		})
	}
}

func compareScriptDialogue(t *testing.T, oracle string, play func(testserver.Binary) []scriptStep) {
	want, got := play(binary(t, oracle)), play(binary(t, ours))
	for i := range min(len(want), len(got)) {
		if want[i].reply != got[i].reply {
			t.Errorf("step %d: %s\nRedis: %q\nours:  %q", i, want[i].request, want[i].reply, got[i].reply)
		}
	}
	require.Equal(t, len(want), len(got), "number of steps")
}

func playScriptCommands(d *scriptDialogue) {
	sha := d.send("SCRIPT", "LOAD", "return {KEYS, ARGV}").Str
	d.send("FUNCTION", "LOAD", oneFunction("a", "f"))
	for _, head := range []string{"EVAL return", "EVAL_RO return", "EVALSHA " + sha, "EVALSHA_RO " + strings.ToUpper(sha), "EVALSHA x", "EVALSHA " + strings.Repeat("0", 40), "FCALL f", "FCALL_RO f", "FCALL x"} {
		for _, tail := range []string{"", " 0", " 1 k a", " 2 k", " -1", " x", " 1x k", " 99999999999999999999"} {
			d.commands(head + tail)
		}
		d.commands("COMMAND GETKEYS "+head+" 0", "COMMAND GETKEYS "+head+" 2 k", "COMMAND GETKEYSANDFLAGS "+head+" 2 a b c")
	}
	d.commands("SCRIPT", "SCRIPT x", "SCRIPT LOAD", "SCRIPT LOAD a b", "SCRIPT EXISTS", "SCRIPT EXISTS x "+sha+" "+strings.ToUpper(sha),
		"SCRIPT KILL", "SCRIPT KILL x", "SCRIPT DEBUG", "SCRIPT DEBUG x", "SCRIPT DEBUG no", "MULTI", "SCRIPT DEBUG no", "EXEC",
		"SCRIPT FLUSH x", "SCRIPT FLUSH SYNC x", "FLUSHALL", "DEBUG RELOAD", "SCRIPT EXISTS "+sha, "SCRIPT FLUSH async", "SCRIPT FLUSH SYNC", "EVALSHA "+sha+" 0")
	d.eval("return {KEYS, ARGV}")
	d.commands("SCRIPT EXISTS " + sha)
	for _, body := range []string{"", "#!lua", "#!lua\n", "#!LUA\n", "#!js\n", "#!lua x\n", "#!lua flags=x\n", "#!lua name=a\n", "#!lua \"\n"} {
		d.eval(body)
		d.send("SCRIPT", "LOAD", body)
	}
}

func playFunctionCommands(d *scriptDialogue) {
	for _, proto := range []string{"2", "3"} {
		_, err := d.c.Do("HELLO", proto)
		require.NoError(d.t, err)
		d.commands("FUNCTION", "FUNCTION x", "FUNCTION LIST", "FUNCTION STATS", "FUNCTION DUMP", "FUNCTION KILL")
		d.send("FUNCTION", "LOAD", "#!lua name=Lib\nredis.register_function{function_name='Fn', callback=function() end, description='text', flags={'allow-cross-slot-keys','no-cluster','allow-stale','allow-oom','no-writes'}}")
		d.send("FUNCTION", "LOAD", oneFunction("a", "f"))
		d.send("FUNCTION", "LIST", "LIBRARYNAME", "")
		for _, tail := range []string{"LIST LIBRARYNAME l*", "LIST withcode libraryname A", "LIST LIBRARYNAME", "LIST x", "LIST WITHCODE WITHCODE",
			"LIST LIBRARYNAME a LIBRARYNAME b", "STATS", "STATS x", "DUMP x", "DELETE", "DELETE lib", "DELETE Lib", "LIST", "FLUSH x", "FLUSH SYNC x", "FLUSH async", "FLUSH"} {
			d.commands("FUNCTION "+tail, "FCALL fN 0")
		}
		d.record("changes", d.info("rdb_changes_since_last_save"))
	}
}

func playFunctionLoad(d *scriptDialogue) {
	const register = "\nredis.register_function('z', function() end)"
	d.commands("FUNCTION LOAD", "FUNCTION LOAD REPLACE", "FUNCTION LOAD x y", "FUNCTION LOAD REPLACE REPLACE x")
	for _, code := range []string{oneFunction("a", "f"), oneFunction("A", "g"), oneFunction("a", "h"), oneFunction("b", "G"), oneFunction("a-b", "x"), oneFunction("b", "x-y"),
		"", "#!lua name=b", "#!lua name=a\n", "#!lua" + register, "#!lua name=" + register, "#!js name=b" + register, "#!lua name=b name=c" + register,
		"#!lua name=b x=y" + register, "#!LUA NAME=\"b\"" + register, "#!lua name='b'" + register} {
		d.send("FUNCTION", "LOAD", code)
		d.send("FUNCTION", "LOAD", "REPLACE", code)
	}
	for _, body := range []string{"error('x')", "x = 1", "redis.call('ping')", "while true do end", register + register,
		"redis.register_function()", "redis.register_function('x')", "redis.register_function('x', 1)", "redis.register_function({}, function() end)",
		"redis.register_function{}", "redis.register_function{function_name='x'}", "redis.register_function{x=1}",
		"redis.register_function{function_name='x', callback=function() end, flags={'x'}}"} {
		d.send("FUNCTION", "LOAD", "#!lua name=c\n"+body)
	}
	d.commands("FCALL f 0", "FCALL g 0", "FCALL h 0", "FUNCTION STATS")
}

func playFunctionRestore(d *scriptDialogue) {
	a, b := oneFunction("a", "f"), oneFunction("b", "g")
	d.commands("CONFIG SET rdbcompression no", "FUNCTION RESTORE", "FUNCTION RESTORE x", "FUNCTION RESTORE x y", "FUNCTION RESTORE x FLUSH y")
	for _, payload := range []string{functionDump(), functionDump(b), functionDump(a, b), functionDump(b, b), functionDump(b, "x"),
		functionDump(oneFunction("b", "f")), functionDump(b, oneFunction("c", "g")), functionDump(oneFunction("b", "f"), oneFunction("a", "g")), functionDump(b)[1:]} {
		for _, policy := range [][]string{nil, {"append"}, {"REPLACE"}, {"FLUSH"}} {
			d.do("FUNCTION", "RESTORE", functionDump(a), "FLUSH")
			d.send(append([]string{"FUNCTION", "RESTORE", payload}, policy...)...)
			d.commands("FCALL f 0", "FCALL g 0")
		}
	}
	d.commands("FUNCTION DUMP", "DEBUG SET-SKIP-CHECKSUM-VALIDATION 1")
	for _, records := range []string{"\xf6", "\x00\x01a", "\xf5\x3f"} {
		d.send("FUNCTION", "RESTORE", records+"\x0b\x00checksum")
	}
}

func playInnerCommands(d *scriptDialogue) {
	d.commands("XGROUP CREATE s g 0 MKSTREAM")
	for range 2 { // without and with elements
		d.call("BLPOP l 0", "BRPOP l 0", "BLMOVE l m LEFT LEFT 0", "BRPOPLPUSH l m 0", "BLMPOP 0 1 l LEFT", "BZPOPMIN z 0", "BZPOPMAX z 0", "BZMPOP 0 1 z MIN",
			"XREAD STREAMS s 0", "XREADGROUP GROUP g c STREAMS s >", "WAIT 1 0",
			"RPUSH l 1 2 3 4 5", "ZADD z 1 a 2 b 3 c", "XADD s 1-* f v")
	}
	d.call("", "nope", "GET", "GET l", "OBJECT", "OBJECT x", "MULTI", "EXEC", "WATCH k", "SUBSCRIBE c", "MONITOR", "QUIT", "RESET", "HELLO", "AUTH x", "SAVE", "DEBUG SLEEP 0",
		"EVAL return 0", "SCRIPT FLUSH", "FUNCTION LIST", "CONFIG GET port", "CLIENT ID", "ROLE", "CLUSTER INFO", "READONLY", "PING", "PUBSUB CHANNELS", "SPUBLISH c m",
		"KEYS l", "SCAN 0 MATCH l COUNT 100000", "DBSIZE", "SADD set c a b", "SORT set BY nosort", "SORT l BY w* GET #", "COPY l c DB 1", "MOVE z 1",
		"SELECT 99", "SELECT 1", "DBSIZE", "SWAPDB 0 1", "DBSIZE", "FLUSHDB", "FLUSHALL", "RANDOMKEY")
	d.eval("return redis.call('info', 'keyspace')")
	d.eval("redis.call('set', 'k', 'v', 'px', 1) for i = 1, 1e6 do end return redis.call('get', 'k')")
}

// Redis 7.2 refuses these commands in scripts. Later versions run them without blocking.
func TestScriptDialoguesOfRedis8(t *testing.T) {
	t.Parallel()
	compareScriptDialogue(t, "redis8", func(bin testserver.Binary) []scriptStep {
		n := start(t, bin)
		d := &scriptDialogue{node: n, c: n.conn()}
		d.commands("XGROUP CREATE s g 0 MKSTREAM")
		for range 2 {
			d.call("XREAD BLOCK 0 STREAMS s 0", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "WAITAOF 0 1 0", "XADD s 1-* f v")
		}
		return d.steps
	})
}

func playScriptsAfterFailedSave(d *scriptDialogue) {
	d.loadFlagFunctions()
	require.NoError(d.t, os.Mkdir(filepath.Join(d.Dir, "dump.rdb"), 0o700))
	d.do("CONFIG", "SET", "save", "3600 1")
	d.do("BGSAVE")
	d.await("rdb_last_bgsave_status", "err")
	d.withEachFlag("0 PING", "1 k GET k", "1 k SET k v")
}

// playScriptPushes covers messages, keyspace events and invalidations for the script's own client.
func playScriptPushes(d *scriptDialogue) {
	_, err := d.c.Do("HELLO", "3")
	require.NoError(d.t, err)
	d.commands("CONFIG SET notify-keyspace-events El", "CLIENT TRACKING ON", "PSUBSCRIBE *")
	for _, body := range []string{"return redis.call('publish', 'c', 'm')", "return redis.call('rpush', 'l', 'a')", "return redis.call('get', 'k')",
		"return redis.call('incr', 'declared')", "return redis.call('incr', 'k')", "redis.call('get', 'k') return redis.call('incr', 'k')", "return redis.call('flushall')"} {
		for _, name := range []string{"EVAL_RO", "EVAL"} {
			d.send(name, body, "1", "declared")
			for v := d.send("PING"); v.Str != "PONG"; d.record(body, v.String()) {
				v, err = d.c.Receive()
				require.NoError(d.t, err)
			}
		}
	}
}

func playScriptSlowlog(d *scriptDialogue) {
	d.commands("CONFIG SET slowlog-log-slower-than 0", "SLOWLOG RESET")
	runScriptWorkload(d)
	for _, entry := range d.do("SLOWLOG", "GET", "-1").Elems {
		d.record("SLOWLOG", entry.Elems[3].String())
	}
}

func playScriptsInMulti(d *scriptDialogue) {
	d.commands("MULTI", "SELECT 2", "SET k 1")
	d.send("FUNCTION", "LOAD", oneFunction("a", "f"))
	d.call("INCR k", "SELECT 3", "LPOP k", "BLPOP l 0", "KEYS *")
	d.commands("FCALL f 0", "FUNCTION DELETE a", "FCALL f 0", "SCRIPT FLUSH", "SCRIPT KILL", "FUNCTION STATS", "EVAL return -1", "GET k", "EXEC", "WATCH k")
	d.call("INCR k")
	d.commands("MULTI", "PING", "EXEC")
	for _, restriction := range []string{"maxmemory", "min-replicas-to-write"} {
		for _, shebang := range []string{"", "#!lua\n", "#!lua flags=allow-oom\n", "#!lua flags=no-writes\n"} {
			d.commands("MULTI")
			d.eval(shebang+"return redis.call('set', 'k', 1)", "k")
			d.do("CONFIG", "SET", restriction, "1")
			d.commands("EXEC", "CONFIG SET "+restriction+" 0")
		}
	}
}

func playScriptStatistics(d *scriptDialogue) {
	d.do("CONFIG", "RESETSTAT")
	for _, body := range []string{"redis.call('set', 'k', 'v')", "redis.call('lpop', 'k')", "redis.pcall('lpop', 'k')", "return redis.pcall('lpop', 'k')",
		"pcall(redis.call, 'lpop', 'k')", "redis.call('get')", "redis.pcall('nope')", "redis.call('multi')", "error('x')", "return {err='MINE x'}",
		"local e = redis.pcall('lpop', 'k') redis.call('ping') return e", "return {1, {err='MINE x'}}", "#!lua flags=no-writes\nredis.call('del', 'k')"} {
		d.eval(body)
		d.stats()
	}
	d.commands("EVALSHA x 0", "FCALL x 0", "FUNCTION DELETE x", "CONFIG SET maxmemory 1")
	d.stats()
	for _, shebang := range []string{"", "#!lua\n"} {
		d.eval(shebang + "redis.call('set', 'k', 'v')")
		d.stats()
	}
}

// runScriptWorkload makes changes of every kind. Its last command sets the key "finished".
func runScriptWorkload(d *scriptDialogue) {
	d.loadFlagFunctions()
	d.call("SET k 1", "GET k", "DEL missing", "SADD s a", "SPOP s", "INCRBYFLOAT k 1", "EXPIREAT k 9999999999", "RPUSH l a", "BLPOP l 0", "PUBLISH c m", "GET")
	d.eval("redis.call('incr', 'a') redis.call('select', 1) redis.call('incr', 'b')")
	d.eval("redis.call('incr', 'a') redis.call('incr', 'b') redis.call('lpop', 'a')")
	d.eval("redis.set_repl(redis.REPL_NONE) redis.call('incr', 'a') redis.set_repl(redis.REPL_ALL) redis.call('incr', 'b')")
	d.eval("redis.call('incr', 'a') redis.call('flushdb') redis.call('incr', 'b')")
	d.commands("FCALL f0 1 k INCR k", "FCALL_RO f1 1 k GET k", "FCALL missing 0", "EVALSHA x 0", "EVAL return -1", "SCRIPT LOAD return", "SCRIPT FLUSH", "MULTI", "INCR k")
	d.eval("redis.call('incr', 'a') redis.call('incr', 'b')")
	d.commands("FUNCTION DELETE flags", "EXEC", "FUNCTION DELETE flags")
	d.send("function", "restore", functionDump(oneFunction("a", "f")))
	d.commands("FUNCTION FLUSH async", "FUNCTION FLUSH", "SET finished 1")
}

func playScriptMonitor(d *scriptDialogue) { d.recordWorkloadOn(d.node) }

// recordWorkloadOn runs the workload and records the MONITOR output of a node.
func (d *scriptDialogue) recordWorkloadOn(n *node) {
	monitor := n.conn()
	_, err := monitor.Do("MONITOR")
	require.NoError(d.t, err)
	runScriptWorkload(d)
	for line := ""; !strings.Contains(line, "finished"); {
		v, err := monitor.Receive()
		require.NoError(d.t, err)
		_, line, _ = strings.Cut(v.Str, " ")
		d.record("MONITOR", line)
	}
}

// playScriptEffects reads the replication stream through MONITOR on a Redis replica.
func playScriptEffects(d *scriptDialogue) {
	d.do("CONFIG", "SET", "repl-ping-replica-period", "3600")
	replica := start(d.t, binary(d.t, "redis72"), "--replicaof", "127.0.0.1", d.port())
	replica.linked()
	d.recordWorkloadOn(replica)
}

func TestScriptDialoguesInCluster(t *testing.T) {
	t.Parallel()
	compareScriptDialogue(t, "redis72", func(bin testserver.Binary) []scriptStep {
		servers := testserver.StartCluster(t, bin, 2, directives...)
		first, second := &node{t: t, Server: servers[0]}, &node{t: t, Server: servers[1]}
		d := &scriptDialogue{node: first, c: first.conn()}
		d.loadFlagFunctions()
		// The keys b (slot 3300) and c belong to the first node, and a to the second.
		d.withEachFlag("0 GET b", "0 GET a", "1 a GET a", "1 b SET {b}x v", "1 b GET c", "1 b GET a", "2 b c PING", "0 MGET b c")
		d.call("SELECT 1", "CLUSTER KEYSLOT b", "CLUSTER COUNTKEYSINSLOT 3300", "SPUBLISH b m", "SPUBLISH a m", "KEYS *", "SORT b BY w*")
		for _, shebang := range []string{"", "#!lua\n", "#!lua flags=allow-cross-slot-keys\n"} {
			d.eval(shebang + "return {redis.call('incr', 'b'), redis.call('incr', 'c')}")
		}

		replica := &node{t: t, Server: testserver.StartNodes(t, bin, 1, directives...)[0]}
		require.NoError(t, testserver.Join(servers, replica.Server))
		require.NoError(t, testserver.StartReplication(replica, first))
		replica.linked()
		d.c = replica.conn()
		for _, mode := range []string{"READWRITE", "READONLY"} {
			d.commands(mode)
			d.withEachFlag("1 b GET b", "1 b SET b v", "0 GET b")
		}

		second.do("CLUSTER", "SETSLOT", "3300", "IMPORTING", first.text("CLUSTER", "MYID"))
		first.do("CLUSTER", "SETSLOT", "3300", "MIGRATING", second.text("CLUSTER", "MYID"))
		for _, n := range []*node{first, second} {
			d.c = n.conn()
			for _, tail := range []string{"1 b GET b", "1 {b}y GET {b}y", "1 b GET {b}y", "1 b MGET b {b}y", "2 b {b}y PING"} {
				d.commands("EVAL return(redis.call(unpack(ARGV))) "+tail, "ASKING", "EVAL return(redis.call(unpack(ARGV))) "+tail)
			}
		}

		first.do("CLUSTER", "DELSLOTS", "0")
		first.until("cluster_state:fail", func() bool { return strings.Contains(first.text("CLUSTER", "INFO"), "cluster_state:fail") })
		d.c = first.conn()
		for _, reads := range []string{"no", "yes"} {
			d.commands("CONFIG SET cluster-allow-reads-when-down " + reads)
			d.withEachFlag("1 c GET c", "1 c SET c v", "0 GET c")
		}
		return d.steps
	})
}

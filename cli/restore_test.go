package cli

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// doAll runs commands, separated by semicolons, on one connection. It returns the last reply.
func doAll(t *testing.T, n *testserver.Server, commands string) (reply testserver.Value) {
	t.Helper()
	c, err := n.Dial()
	require.NoError(t, err)
	defer c.Close()
	for command := range strings.SplitSeq(commands, ";") {
		reply, err = c.Do(strings.Fields(command)...)
		require.NoError(t, err)
		require.False(t, reply.IsError(), "%s: %s", command, reply.Str)
	}
	return reply
}

func values(t *testing.T, n *testserver.Server, keys ...string) string {
	var all []string
	for _, key := range keys {
		all = append(all, mustDo(t, n, "GET", key).Str)
	}
	return strings.Join(all, ",")
}

func readTree(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	}))
	return files
}

func TestPartialRestore(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(3, append([]string{"--cluster-databases", "3", "--cluster-pinned-from", "2"}, busSecret...)...)
	g.must("create --replicas 2 --durability sync $0 $1 $2")
	n, dir := awaitWrite(t, g.nodes...), t.TempDir()
	poll.Contains(t, "pinned databases are open", func() string { return n.Log() })
	// The slots are 15495 for a, 3300 for b, 7365 for c, and below 5461 for database 2.
	doAll(t, n, "CLUSTER CONFIG SET cluster-shared-users yes slowlog-max-len 7; ACL SETUSER gone; FLUSHALL; "+
		"SET a old; SET b old; SET {b}2 old; SET c old; SELECT 2; SET a pinned")
	mustDo(t, n, "FUNCTION", "LOAD", libraryNamed("gone"))
	g.must("backup $0 --to " + dir)
	doAll(t, n, "CLUSTER CONFIG SET slowlog-max-len 8; ACL DELUSER gone; FUNCTION FLUSH; FLUSHALL; SET a new; SET b new")

	restore := "restore $0 --yes --from " + dir
	for _, options := range []string{"", " --no-shared", " --slots 3300"} {
		require.Regexp(t, `^([^-]|-\w)*--missing-only`, run(t, g.words(restore+options)...).err, "the first option that is named")
	}
	for _, options := range []string{"--slots=", "--slots ,", "--slots 5-1", "--slots 16384", "--slots x", "--missing-only --replace"} {
		require.Equal(t, exitUsage, run(t, g.words(restore+" "+options)...).status, options)
	}
	for _, step := range []struct {
		options, want string
		counts        []int // restored, existing, in other slots
	}{
		{"--slots 0-5460,6000 --missing-only", "new,new,old,", []int{2, 1, 2}},
		{"--slots 7365", "new,new,old,old", []int{1, 0, 4}},
		{"--missing-only", "new,new,old,old", []int{1, 4, 0}},
		{"--slots 15495 --replace", "old,new,old,", []int{1, 0, 4}},
	} {
		mustDo(t, n, "DEL", "c")
		r := decoded[backup.RestoreResult](t, g.must(restore+" --json "+step.options))
		require.Equal(t, step.counts, []int{r.Keys, r.Existing, r.Unselected}, step.options)
		require.Equal(t, step.want, values(t, n, "a", "b", "{b}2", "c"), step.options)
		require.Equal(t, "pinned", doAll(t, n, "SELECT 2; GET a").Str)
		require.Empty(t, doAll(t, n, "FUNCTION LIST").Elems)
		require.Len(t, doAll(t, n, "ACL USERS").Elems, 1)
		require.Equal(t, "8", doAll(t, n, "CONFIG GET slowlog-max-len").Elems[1].Str)
	}
}

func TestRestoreFollowsMigratedSlots(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p := &patient{votingNodes: &votingNodes{t: t}, fillIn: map[string]string{}}
	p.form(2, 0, patientBus+" --cluster-databases 2")
	p.do(0, "SELECT 1; SET b other")
	p.backUp()
	p.must("call $0 FLUSHALL")
	access := &topology.Access{Ctx: t.Context(), Note: t.Logf}
	result, err := backup.Restore(access, backup.RestoreOptions{
		From: p.fillIn["DIR"], MissingOnly: true,
		NewView:  func() (*topology.View, error) { return access.Look(p.nodes[0].Addr) },
		Progress: func(int) (func(int, string), func()) { return func(int, string) {}, func() {} },
		Confirm: func(*topology.View, int, int) error {
			p.must("reshard $0 --from $0 --to $1 --slots 8000")
			return nil
		},
	})
	require.NoError(t, err)
	require.Equal(t, patientKeys+2, result.Keys)
	p.requireKeys()
	require.Equal(t, "other", p.do(1, "SELECT 1; GET b"))
}

// testRestoreOfAOF restores the directory of a crashed server. Each command of more writes a key that begins with $.
func testRestoreOfAOF(t *testing.T, bin testserver.Binary, more string) {
	target := testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "100")[0]
	for _, preamble := range []string{"yes", "no"} {
		source := testserver.Start(t, bin, testserver.Options{Args: []string{"--appendonly", "yes", "--aof-use-rdb-preamble", preamble, "--databases", "100"}})
		fill := func(prefix string) {
			mustDo(t, source, "FUNCTION", "LOAD", libraryNamed(prefix))
			doAll(t, source, strings.ReplaceAll("SET $s v EX 9999; RPUSH $l a b; SADD $t a; ZADD $z 1 a; HSET $h f v; PFADD $p a; XADD $x * f v; "+
				"XGROUP CREATE $x g 0; XREADGROUP GROUP g c STREAMS $x >; SELECT 99; MULTI; INCR n; SET $m v; EXEC; SELECT 0"+more, "$", prefix))
		}
		fill("base")
		doAll(t, source, "SET deleted v; SAVE; BGREWRITEAOF")
		poll.Until(t, func() bool {
			info := doAll(t, source, "INFO persistence").Str
			return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
		})
		fill("incr")
		doAll(t, source, "CONFIG SET appendfsync always; DEL deleted")
		source.Crash()

		before := readTree(t, source.Dir)
		doAll(t, target, "FLUSHALL; FUNCTION FLUSH")
		succeed(t, "restore", target.Addr, "--yes", "--from", source.Dir)
		require.Equal(t, before, readTree(t, source.Dir))
		require.Equal(t, "2", doAll(t, target, "SELECT 99; GET n").Str)
		require.Len(t, doAll(t, target, "FUNCTION LIST").Elems, 2)
		require.NoError(t, source.Restart())
		succeed(t, "compare", source.Addr, target.Addr)
	}
}

func TestRestoreOfAOF(t *testing.T) {
	t.Parallel()
	testRestoreOfAOF(t, ourBinary(t), `; HEXPIRE $h 9999 FIELDS 1 f; JSON.SET $j . {"a":1}; BF.ADD $b a; VADD $v VALUES 2 1 0 a; ARSET $a 5 v`)
}

func TestRestoreReadsAllOfItsSourceOrNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, n, "SET a 1; SAVE")
	saved, err := os.ReadFile(filepath.Join(n.Dir, "dump.rdb"))
	require.NoError(t, err)
	snapshot := string(saved)
	aof := func(commands ...string) string {
		var b []byte
		for _, command := range commands {
			b = testserver.AppendCommand(b, strings.Fields(command)...)
		}
		return string(b)
	}
	const manifest, base, first, last = "log/x.manifest", "log/x.1.base.rdb", "log/x.1.incr.aof", "log/x.2.incr.aof"
	type files map[string]string // an empty text leaves the file out
	for name, c := range map[string]struct {
		from       string
		changed    files
		oldAOF     bool
		want, says string // want is the value of a, or "" for a refusal
	}{
		"node":                {want: "3", says: "retained has older data"},
		"AOF directory":       {from: "log", want: "3"},
		"manifest":            {from: manifest, want: "3"},
		"retained":            {from: "retained", want: "retained"},
		"forgotten":           {from: "forgotten-1", want: "1"},
		"no AOF":              {changed: files{manifest: "", base: "", first: "", last: ""}, want: "1"},
		"torn command":        {changed: files{last: aof("INCR a") + "*2\r\n$"}, want: "3", says: "last 5 bytes"},
		"torn transaction":    {changed: files{last: aof("MULTI", "INCR a")}, want: "2", says: "incomplete"},
		"TTL removed in time": {changed: files{last: aof("PEXPIREAT a 5", "INCR a", "PERSIST a")}, want: "3"},
		"single file":         {from: "f", changed: files{"f": aof("SET a 7") + "*"}, want: "7"},
		"preamble":            {from: "f.aof", changed: files{"f.aof": snapshot + aof("INCR a")}, want: "2"},
		"newer, equal RDB":    {changed: files{last: aof("DECR a")}, oldAOF: true, want: "1"},
		"newer, other RDB":    {oldAOF: true, says: "its data differs"},
		"misnamed AOF":        {from: "f.rdb", changed: files{"f.rdb": snapshot + aof("INCR a")}, says: "is an AOF"},
		"early end of RDB":    {from: "f.rdb", changed: files{"f.rdb": "REDIS0011\xff" + strings.Repeat("\x00", 8) + "rest\xffchecksum"}, says: "damaged at offset 18"},
		"base alone":          {from: base, says: "only one part"},
		"increment alone":     {from: last, says: "only one part"},
		"no manifest":         {changed: files{manifest: ""}, says: "manifest is missing"},
		"empty manifest":      {changed: files{manifest: "# nothing\n"}, says: "no data files"},
		"missing increment":   {changed: files{first: ""}, says: "no such file"},
		"torn in the middle":  {changed: files{first: "*2\r\n"}, says: "not the last file"},
		"wrong checksum":      {changed: files{manifest: "file x.seal-0000000000000007 seq 6 type h\nfile x.1.incr.aof seq 1 type i prefix 5:0\n"}, says: "checksum mismatch"},
		"damaged":             {changed: files{last: "junk\r\n" + aof("INCR a")}, says: "check-aof"},
		"unknown command":     {changed: files{last: aof("GRAPH.DELETE t")}, says: "GRAPH.DELETE"},
		"failing command":     {changed: files{last: aof("MULTI", "LPUSH a x", "EXEC")}, says: "WRONGTYPE"},
		"two AOFs":            {changed: files{"y.aof": aof("SET a 7")}, says: "several data sets"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, all := t.TempDir(), files{
				manifest: "file x.1.base.rdb seq 1 type b\nfile x.1.incr.aof seq 1 type i\nfile x.2.incr.aof seq 2 type i\n",
				base:     snapshot, first: aof("INCR a"), last: aof("INCR a"), "dump.rdb": snapshot, "temp-12.rdb": "REDIS",
				"retained/" + manifest: "file x.1.incr.aof seq 1 type i\n", "retained/" + first: aof("SET a retained"), "retained/README": "a note",
				"forgotten-1/dump.rdb": snapshot,
			}
			maps.Copy(all, c.changed)
			for name, text := range all {
				if path := filepath.Join(dir, name); text != "" {
					require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
					require.NoError(t, os.WriteFile(path, []byte(text), 0o400))
					written := time.Now()
					if c.oldAOF {
						written = written.Add(-24 * time.Hour)
					}
					require.NoError(t, os.Chtimes(path, written, written))
				}
			}
			before := readTree(t, dir)
			mustDo(t, n, "FLUSHALL")
			got := run(t, "restore", n.Addr, "--yes", "--from", filepath.Join(dir, c.from))
			require.Equal(t, c.want != "", got.status == exitOK, got)
			require.Contains(t, got.out+got.err, c.says)
			require.Equal(t, c.want, values(t, n, "a"))
			require.Equal(t, before, readTree(t, dir))
		})
	}
}

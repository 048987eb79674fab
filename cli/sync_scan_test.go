package cli

import (
	"bufio"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// endpoint is the address of a managed service. It forwards to the current primary, and shows few sections of INFO.
type endpoint struct {
	addr    string
	backend atomic.Pointer[string]
	// before is called with each command before it is forwarded. It may be nil.
	before atomic.Pointer[func(args []string)]
	terse  atomic.Bool
}

func startEndpoint(t *testing.T, backend string) *endpoint {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	e := &endpoint{addr: listener.Addr().String()}
	e.backend.Store(&backend)
	e.terse.Store(true)
	var running sync.WaitGroup
	t.Cleanup(func() { listener.Close(); running.Wait() })
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { e.forward(near) })
		}
	})
	return e
}

func (e *endpoint) forward(near net.Conn) {
	defer near.Close()
	far, err := net.Dial("tcp", *e.backend.Load())
	if err != nil {
		return
	}
	defer far.Close()
	go func() { _, _ = io.Copy(near, far); near.Close() }() // Either side may close.
	for in := bufio.NewReader(near); ; {
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		args := client.ElementTexts(v)
		if before := e.before.Load(); before != nil {
			(*before)(args)
		}
		if args[0] == "INFO" && e.terse.Load() {
			shown := []string{"server", "replication", "cluster"}
			if len(args) > 1 {
				shown = slices.DeleteFunc(shown, func(section string) bool { return !slices.Contains(args, section) })
			}
			args = append([]string{"INFO", "none"}, shown...)
		}
		if _, err := far.Write(client.EncodeCommands(args)); err != nil {
			return
		}
	}
}

// restrict returns the options for a user of the source with the given rules.
func (d *syncSide) restrict(rules string) []string {
	d.on(d.servers[0], "ACL SETUSER mover reset on >secret ~* &* +@all "+rules)
	return []string{"--from-user", "mover", "--from-pass", "secret"}
}

// behind returns the side as it is reached through an endpoint.
func (d *syncSide) behind(e *endpoint) *syncSide {
	front := *d
	front.front = e.addr
	return &front
}

func TestScanFollowsChanges(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct{ rules, option, says string }{
		"tracking":      {"-psync", "", "broadcast tracking"},
		"notifications": {"-psync -client|tracking", "--enable-notifications", "keyspace notifications"},
		"passes":        {"-replconf -client|tracking -dump", "", "the commands of each type"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0, "--notify-keyspace-events", "Kx"), startSyncSide(t, 0, 0)
			from := source.servers[0]
			source.on(from, "SET a 1 PXAT 4102444800000; RPUSH gone 1; XADD s 1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >")
			args := slices.Concat(source.restrict(c.rules), strings.Fields(c.option), []string{"--cutover"})
			got := runWith(t, "no\n", nil, slices.Concat([]string{"sync", target.addr(), "--from", source.addr()}, args)...)
			require.Contains(t, strings.Join(strings.Fields(got.out), " "), c.says)

			r := startSync(t, target, source, args...)
			r.sayYes()
			require.Equal(t, datasync.Scan, r.await("synced", "").Shards[0].Method)
			require.NotNil(t, r.await("estimate", "").OutageMS)
			source.on(from, "DEL gone; INCR a; SELECT 3; SET new 1")
			source.do(from, "FUNCTION", "LOAD", syncTestLibrary)
			poll.Until(t, func() bool {
				return target.do(target.servers[0], "GET", "a").Str == "2" && target.do(target.servers[0], "EXISTS", "gone").Str == "0"
			})
			// Nothing reports these.
			source.on(from, "XACK s g 1; SWAPDB 3 4")
			target.on(target.servers[0], "CLIENT IMPORT-WATCH damage ON; SET a wrong; SET extra 1")
			r.sayYes()
			require.Empty(t, r.await("cutover", "").Warnings)
			require.Zero(t, r.wait())
			requireSameData(t, source, target)
			require.Equal(t, "xK", source.do(from, "CONFIG", "GET", "notify-keyspace-events").Elems[1].Str)
		})
	}
}

func TestScanRefusesOptions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "BF.ADD filter x")
	source.do(source.servers[0], "FUNCTION", "LOAD", syncTestLibrary)
	for _, c := range []struct{ rules, options, want string }{
		{"", "--method dump", "must be psync or scan"},
		{"", "--rate -1", "at least 0"},
		{"-psync", "--method psync", "omit --method psync"},
		{"-psync -scan", "", "needs SCAN"},
		{"resetkeys ~app:*", "--method scan", "permission to read all keys"},
		{"-psync -client|tracking -config", "--enable-notifications", "needs CONFIG GET, CONFIG SET"},
		{"-psync -function", "", "--no-functions"},
		{"-psync -function -dump", "--no-functions", `key "filter": sync cannot copy values of type MBbloom-- without DUMP`},
	} {
		got := run(t, slices.Concat([]string{"sync", target.addr(), "--from", source.addr(), "--cutover", "--yes"}, source.restrict(c.rules), strings.Fields(c.options))...)
		require.NotZero(t, got.status, c)
		require.Contains(t, strings.Join(strings.Fields(got.err), " "), c.want)
	}
}

// Values above the limit for DUMP, and every type at the boundaries of its pages.
func TestScanCopiesLargeValuesInPages(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source := startSyncSide(t, 0, 0)
	from := source.servers[0]
	source.do(from, "EVAL", `for _, n in ipairs{1, 63, 64, 65, 320, 2000} do
		for i = 1, n do
			redis.call('rpush', 'list' .. n, i) redis.call('sadd', 'set' .. n, 'm' .. i) redis.call('zadd', 'zset' .. n, i / 7, i)
			redis.call('hset', 'hash' .. n, i, i) redis.call('hpexpireat', 'hash' .. n, 4102444800000 + i, 'FIELDS', 1, i)
			redis.call('xadd', 'stream' .. n, i, 'f', i)
		end
		local s = 'stream' .. n
		redis.call('xgroup', 'create', s, 'g', 0) redis.call('xreadgroup', 'group', 'g', 'c', 'streams', s, '>')
		redis.call('xdel', s, n - 1, n) redis.call('xtrim', s, 'minid', 3) redis.call('xnack', s, 'g', 'FAIL', 'IDS', 1, 5)
	end
	for i = 1, 100 do redis.call('rpush', 'large', string.rep(i % 10, 100000)) end`, "0")
	source.on(from, "SETRANGE text 9000000 x; SETRANGE page 32767 x; EXPIRE large 9000; XADD last 18446744073709551615-18446744073709551615 f v")
	source.do(from, "SET", "", "")
	for _, rules := range []string{"-psync", "-psync -dump -mget", "-psync -memory"} {
		target, front := startSyncSide(t, 0, 0), startEndpoint(t, source.addr())
		var dumped atomic.Bool
		front.before.Store(new(func(args []string) {
			if args[0] == "DUMP" && (args[1] == "large" || args[1] == "text") {
				dumped.Store(true)
			}
		}))
		got := run(t, slices.Concat([]string{"sync", target.addr(), "--from", front.addr, "--cutover", "--yes", "--rate", "0"}, source.restrict(rules))...)
		require.Zero(t, got.status, got)
		require.Equal(t, rules == "-psync -memory", dumped.Load())
		requireSameData(t, source, target)
		source.reopen()
	}
}

func TestCutoverWithoutPause(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, rules := range map[string]string{"statistics": "-psync", "no statistics": "-psync", "stream": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
			front := startEndpoint(t, source.addr())
			front.terse.Store(name == "no statistics")
			args := slices.Concat([]string{"sync", target.addr(), "--from", front.addr, "--cutover", "--replace",
				"--watch-source", "0"},
				source.restrict(rules+" -client|pause -config|set"))
			stop := source.write()
			got := run(t, append(args, "--yes")...)
			stop()
			require.Equal(t, exitProblems, got.status, got)
			require.Contains(t, got.err, "clients still write to the source")

			// Expirations and a blocked consumer are no writes.
			source.on(source.servers[0], "SET soon 1 PX 1000")
			go source.client.BLPop(t.Context(), time.Second, "queue")
			got = runWith(t, "yes\nyes\n", nil, args...)
			require.Zero(t, got.status, got)
			require.Contains(t, got.out+got.err, "Stop all clients that write to the source")
			require.Contains(t, got.out, "The source is not paused")
			require.Equal(t, name == "no statistics", strings.Contains(got.out, "can miss a single write"))
			requireSameData(t, source, target)
		})
	}
}

// startHeldCutover calls hold during each comparison of the cutover.
func startHeldCutover(t *testing.T, pause string, hold func(source *syncSide, renewals *atomic.Int64)) (r *runningSync, source, target *syncSide) {
	source, target = startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "SET k v")
	front := startEndpoint(t, source.addr())
	front.terse.Store(false)
	var renewals atomic.Int64
	var paused atomic.Bool
	front.before.Store(new(func(args []string) {
		switch command := strings.Join(args, " "); {
		case command == "CLIENT PAUSE "+pause+" WRITE":
			renewals.Add(1)
			paused.Store(true)
		case command == "CLIENT UNPAUSE":
			paused.Store(false)
		case args[0] == "GETRANGE" && paused.Load():
			hold(source, &renewals)
		}
	}))
	return startSync(t, target, source.behind(front), "--method", "scan", "--cutover", "--yes", "--pause", pause), source, target
}

func TestCutoverRenewsThePause(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	r, source, target := startHeldCutover(t, "4000", func(_ *syncSide, renewals *atomic.Int64) {
		for limit := renewals.Load() + 5; renewals.Load() < limit && t.Context().Err() == nil; { // longer than one pause
			time.Sleep(10 * time.Millisecond)
		}
	})
	require.Greater(t, *r.await("cutover", "").DrainMS, int64(4000))
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
}

func TestCutoverFailsIfThePauseLapses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	r, _, _ := startHeldCutover(t, "600000", func(source *syncSide, _ *atomic.Int64) {
		source.on(source.servers[0], "CLIENT UNPAUSE; SET late 1; DEL late")
	})
	r.await("error", "the pause has lapsed")
	require.Equal(t, exitProblems, r.wait())

	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	front := startEndpoint(t, source.addr())
	front.before.Store(new(func(args []string) {
		if strings.Join(args, " ") == "CLIENT PAUSE 20 WRITE" {
			time.Sleep(40 * time.Millisecond)
		}
	}))
	r = startSync(t, target, source.behind(front), "--method", "scan", "--cutover", "--yes", "--pause", "20")
	r.await("error", "use a longer --pause")
	require.Equal(t, exitProblems, r.wait())
}

// Fields keep expiring while writes are paused, so no two readings of this hash are equal.
func TestCutoverWithExpiringFields(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.do(source.servers[0], "EVAL", "for i = 1, 30000 do redis.call('hsetex', 'sessions', 'PX', 2 * i, 'FIELDS', 1, i, 'v') end", "0")
	source.on(source.servers[0], "HSET sessions lasting v")
	got := run(t, "sync", target.addr(), "--from", source.addr(), "--method", "scan", "--rate", "0", "--cutover", "--yes")
	require.Zero(t, got.status, got)
	require.Equal(t, "v", target.do(target.servers[0], "HGET", "sessions", "lasting").Str)
}

func TestCompareAsAUserWithAKeyPattern(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	for _, side := range []*syncSide{source, target} {
		side.restrict("resetkeys ~app:* -time")
		side.on(side.servers[0], "HSET app:h f v; BF.ADD app:filter x")
	}
	args := []string{"compare", source.addr(), target.addr(), "--from-user", "mover", "--from-pass", "secret", "--user", "mover", "-a", "secret"}
	got := run(t, args...)
	require.Zero(t, got.status, got)
	source.on(source.servers[0], "HEXPIRE app:h 9000 FIELDS 1 f")
	require.Contains(t, run(t, args...).out, "field TTLs differ")
}

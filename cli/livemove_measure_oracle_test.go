//go:build oracle

package cli

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestMeasureSync reports the peak memory of sync, the time of its first copy beside that of a native full
// synchronization, and its drain time under mixed writes. It needs Linux and a quiet machine:
//
//	KEYS=1000000 go test -tags oracle ./cli -run TestMeasureSync -v -timeout 1h
//
// SOURCE and TARGET choose other servers than redis88 and ours. With COMPARE=1 it also measures compare, which takes
// longer than all the rest. Otherwise it only counts the keys.
func TestMeasureSync(t *testing.T) {
	if os.Getenv("KEYS") == "" {
		t.Skip("set KEYS to the number of keys")
	}
	keys, err := strconv.Atoi(os.Getenv("KEYS"))
	require.NoError(t, err)
	bin := serverBinary(t, cmp.Or(os.Getenv("SOURCE"), "redis88"))
	directives := []string{"--cluster-node-timeout", moveNodeTimeout, "--repl-diskless-sync-delay", "0"}
	source := testserver.StartCluster(t, bin, 3, directives...)
	populateShards(t, source, keys)
	loadMoveLibrary(t, source[0])
	native := nativeFullSync(t, bin, source, directives)

	target := create(t, serverBinary(t, cmp.Or(os.Getenv("TARGET"), "ours")), 4, "0", directives...)
	began := time.Now()
	p := startSyncProcess(t, target[0].Addr, source[0].Addr)
	p.await(t, "synced", time.Hour)
	firstCopy := time.Since(began)
	require.Equal(t, keys, countKeys(t, target))
	load := startMixedLoad(t, mixedWrites, source)
	load.await(t, 3000)
	peak := peakMemory(t, p.cmd.Process.Pid)
	drain := *p.cutOver(t).DrainMS
	load.stop()

	t.Logf("%d keys of 100 bytes, a tenth with a TTL, from 3 shards of %s to 4 shards of %s", keys, bin.Name, target[0].Binary.Name)
	t.Logf("peak resident memory of sync before the cutover: %.1f MiB (target: under 256)", float64(peak)/(1<<20))
	t.Logf("first copy: %.2f s, native full sync: %.2f s, ratio %.2f (target: at most 2)", firstCopy.Seconds(), native.Seconds(), firstCopy.Seconds()/native.Seconds())
	t.Logf("drain: %d ms (target: under 1000)", drain)
	if os.Getenv("COMPARE") != "" {
		began = time.Now()
		result, _ := compareJSON(t, exitOK, source[0].Addr, target[0].Addr)
		require.GreaterOrEqual(t, result.TargetKeys, keys)
		t.Logf("compare: %.2f s", time.Since(began).Seconds())
	}
}

// TestMeasureScan compares the first copy without PSYNC with that with it, and the estimated outage with the real one:
//
//	KEYS=5000000 go test -tags oracle ./cli -run TestMeasureScan -v -timeout 1h
//
// SHARDS is the number of the source's shards, by default 3. TYPE=hash copies hashes, and ONLY_COPY=1 omits the cutovers.
func TestMeasureScan(t *testing.T) {
	if os.Getenv("KEYS") == "" {
		t.Skip("set KEYS to the number of keys")
	}
	keys, err := strconv.Atoi(os.Getenv("KEYS"))
	require.NoError(t, err)
	shards, err := strconv.Atoi(cmp.Or(os.Getenv("SHARDS"), "3"))
	require.NoError(t, err)
	directives := []string{"--cluster-node-timeout", moveNodeTimeout, "--repl-diskless-sync-delay", "0"}
	source := testserver.StartCluster(t, serverBinary(t, cmp.Or(os.Getenv("SOURCE"), "redis88")), shards, directives...)
	populateShards(t, source, keys)
	cpu := func(servers []*testserver.Server) (seconds float64) {
		for _, s := range servers {
			for _, field := range []string{"used_cpu_user", "used_cpu_sys", "used_cpu_user_children", "used_cpu_sys_children"} {
				used, _ := strconv.ParseFloat(serverInfo(s, field), 64) // 0 if it is missing
				seconds += used
			}
		}
		return seconds
	}
	took := map[string]time.Duration{}
	for _, method := range []string{"psync", "scan"} {
		target := create(t, serverBinary(t, "ours"), 4, "0", directives...)
		began, sourceCPU := time.Now(), cpu(source)
		p := startSyncProcess(t, target[0].Addr, source[0].Addr, "--method", method, "--rate", "0")
		p.await(t, "synced", time.Hour)
		took[method] = time.Since(began)
		require.Equal(t, keys, countKeys(t, target))
		t.Logf("%s: first copy %.2f s; CPU of the source %.1f s, of the target %.1f s, of sync %.1f s",
			method, took[method].Seconds(), cpu(source)-sourceCPU, cpu(target), processCPU(t, p.cmd.Process.Pid))
		if os.Getenv("ONLY_COPY") != "" {
			require.NoError(t, p.cmd.Process.Kill())
			for _, s := range target {
				s.Crash()
			}
			continue
		}
		if method == "scan" {
			t.Logf("scan: estimated outage %d ms", *p.await(t, "estimate", time.Hour).OutageMS)
		}
		drain := *p.cutOver(t).DrainMS
		usage := p.cmd.ProcessState.SysUsage().(*syscall.Rusage)
		t.Logf("%s: outage %d ms; peak resident memory of sync %.1f MiB (target: under 256), CPU %.1f s",
			method, drain, float64(usage.Maxrss)/(1<<10), (p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()).Seconds())
		succeed(t, "allow-writes", source[0].Addr)
		for _, s := range target {
			s.Crash()
		}
	}
	t.Logf("ratio of the first copies: %.2f (target: at most 2)", took["scan"].Seconds()/took["psync"].Seconds())
}

func countKeys(t *testing.T, primaries []*testserver.Server) (keys int) {
	for _, s := range primaries {
		v, err := s.Do("DBSIZE")
		require.NoError(t, err)
		n, err := strconv.Atoi(v.Str)
		require.NoError(t, err)
		keys += n
	}
	return keys
}

// populateShards writes strings, or hashes with TYPE=hash, to nodes from testserver.StartCluster. The values do not compress.
func populateShards(t *testing.T, shards []*testserver.Server, keys int) {
	var conns []*testserver.Conn
	for _, s := range shards {
		c, err := testserver.DialWithin(s.Addr, movePatience)
		require.NoError(t, err)
		defer c.Close()
		conns = append(conns, c)
	}
	batches := make([][]byte, len(shards))
	for i := range batches {
		batches[i] = testserver.AppendCommand(nil, "CLIENT", "REPLY", "OFF") // The final count shows errors.
	}
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 100)
	for k := range keys {
		_, _ = random.Read(value) // never fails
		args := []string{"SET", "key:" + strconv.Itoa(k), string(value), "EX", "86400"}
		if k%10 != 0 {
			args = args[:3]
		}
		var expire []string
		if os.Getenv("TYPE") == "hash" {
			if len(args) > 3 {
				expire = []string{"EXPIRE", args[1], args[4]}
			}
			args = []string{"HSET", args[1], "a", args[2][:25], "b", args[2][25:50], "c", args[2][50:75], "d", args[2][75:]}
		}
		i := ((int(slots.Of([]byte(args[1])))+1)*len(shards) - 1) / slots.Count
		if batches[i] = testserver.AppendCommand(batches[i], args...); expire != nil {
			batches[i] = testserver.AppendCommand(batches[i], expire...)
		}
		if len(batches[i]) > 256<<10 {
			require.NoError(t, conns[i].SendRaw(batches[i]))
			batches[i] = batches[i][:0]
		}
	}
	for i, c := range conns {
		require.NoError(t, c.SendRaw(testserver.AppendCommand(batches[i], "CLIENT", "REPLY", "ON")))
		_, err := c.Receive()
		require.NoError(t, err)
	}
	require.Equal(t, keys, countKeys(t, shards))
}

// nativeFullSync gives all shards a replica at the same time, and removes the replicas when they have the data.
func nativeFullSync(t *testing.T, bin testserver.Binary, shards []*testserver.Server, directives []string) time.Duration {
	replicas := testserver.StartNodes(t, bin, len(shards), directives...)
	must := func(s *testserver.Server, args ...string) string {
		v, err := s.Do(args...)
		require.NoError(t, err)
		return v.Str
	}
	for _, r := range replicas {
		for _, s := range shards {
			require.NoError(t, testserver.Meet(r, s))
		}
	}
	for i, r := range replicas {
		id := must(shards[i], "CLUSTER", "MYID")
		poll.Every(topology.PollEvery, movePatience).Until(t, func() bool { return strings.Contains(must(r, "CLUSTER", "NODES"), id) })
	}
	// A replica connects at its next cron tick, up to a second later. That wait is not counted.
	for i, r := range replicas {
		must(r, "CLUSTER", "REPLICATE", must(shards[i], "CLUSTER", "MYID"))
	}
	began, took := make([]time.Time, len(shards)), make([]time.Duration, len(shards))
	poll.Every(20*time.Millisecond, time.Hour).Until(t, func() bool {
		for i, r := range replicas {
			switch {
			case began[i].IsZero() && serverInfo(shards[i], "sync_full") != "0":
				began[i] = time.Now()
			case !began[i].IsZero() && took[i] == 0 && serverInfo(r, "master_link_status") == "up":
				took[i] = time.Since(began[i])
			}
		}
		return !slices.Contains(took, 0)
	})
	for _, r := range replicas {
		id := must(r, "CLUSTER", "MYID")
		r.Crash()
		for _, s := range shards {
			_, _ = s.Do("CLUSTER", "FORGET", id) // It may have heard of that from another node.
		}
	}
	return slices.Max(took)
}

// peakMemory returns the highest resident set size that a running process has had, in bytes.
func peakMemory(t *testing.T, pid int) (bytes int64) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(rest, &bytes)
	require.NoError(t, err)
	return bytes << 10
}

// processCPU returns the seconds of CPU time that a running process has used.
func processCPU(t *testing.T, pid int) float64 {
	const userAt, ticksPerSecond = 11, 100
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	require.NoError(t, err)
	var user, system float64
	_, err = fmt.Sscan(strings.Join(strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))[userAt:], " "), &user, &system)
	require.NoError(t, err)
	return (user + system) / ticksPerSecond
}

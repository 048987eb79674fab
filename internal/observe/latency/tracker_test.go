package latency

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/metrics"
	"clusternode/resp"
)

func newTracker(t *testing.T, directives ...config.Pair) *Tracker {
	tr := new(Tracker)
	tr.Bind(config.New(), core.NewTable(tr.Handlers(), families.All()...))
	if len(directives) > 0 {
		require.NoError(t, tr.cfg.Set(directives, true))
	}
	return tr
}

func call(tr *Tracker, line string) string {
	x := &core.Ctx{C: new(core.Client), Args: bytes.Fields([]byte(line)), W: &resp.Writer{Proto: 2}}
	x.Spec, _ = tr.table.Resolve(x.Args)
	x.Spec.Handler(x)
	return string(x.W.Buf)
}

func noteSlow(tr *Tracker, line string, took time.Duration) {
	args := bytes.Fields([]byte(line))
	spec, _ := tr.table.Resolve(args)
	tr.NoteSlow(spec, args, int64(took), Origin{Peer: "127.0.0.1:5"}, &core.Client{Name: "app"})
}

func TestSlowlogKeepsNewestWithoutSecrets(t *testing.T) {
	tr := newTracker(t, config.Pair{Name: "slowlog-max-len", Value: "2"})
	require.False(t, tr.IsSlow(int64(10*time.Millisecond)-1))
	require.True(t, tr.IsSlow(int64(10*time.Millisecond)))
	for _, line := range []string{"GET first", "GET second", "CONFIG SET requirepass secret"} {
		noteSlow(tr, line, time.Second)
	}
	noteSlow(tr, "GET quick", time.Millisecond)
	require.Equal(t, ":2\r\n", call(tr, "SLOWLOG LEN"))
	log := call(tr, "SLOWLOG GET")
	require.Regexp(t, `(?s)requirepass.*second.*127.0.0.1:5.*app`, log)
	require.NotRegexp(t, "first|quick|secret", log)
	call(tr, "SLOWLOG RESET")
	require.Equal(t, ":0\r\n", call(tr, "SLOWLOG LEN"))
}

func TestMonitorFollowsThreshold(t *testing.T) {
	tr := newTracker(t)
	tr.Event(EventSync, int64(time.Hour))
	require.Equal(t, "*0\r\n", call(tr, "LATENCY LATEST"))
	require.NoError(t, tr.cfg.Set([]config.Pair{{Name: "latency-monitor-threshold", Value: "5"}}, true))
	require.True(t, tr.Monitoring())
	require.True(t, tr.TimeEach())
	tr.Event(EventExpireCycle, int64(4*time.Millisecond))
	tr.Event(EventSync, int64(7*time.Millisecond))
	noteSlow(tr, "GET k", 6*time.Millisecond)
	require.Regexp(t, `(?s)^\*2.*aof-fsync-always.*:7\r.*fast-command.*:6\r`, call(tr, "LATENCY LATEST"))
	require.Contains(t, call(tr, "LATENCY DOCTOR"), "fsync is slow")
	require.Equal(t, ":2\r\n", call(tr, "LATENCY RESET"))
}

func TestPooledHistogramsCountOnce(t *testing.T) {
	tr := newTracker(t)
	counts := func() map[string]uint64 {
		sum, out := NewHistograms(tr.table), map[string]uint64{}
		tr.AddPooled(&sum)
		tr.CommandRows(&sum, func(int) int64 { return 0 }, func(r *metrics.Row) { out[r.Labels[0]] = r.Spread.Count })
		return out
	}
	worker := NewHistograms(tr.table)
	for range 2 {
		worker.Record(tr.table.Find([]byte("get")).ID(), 1500, 3)
		tr.MoveToPool(&worker)
	}
	require.Equal(t, map[string]uint64{"get": 6}, counts())
	tr.ResetPooled()
	require.Empty(t, counts())
}

package transfer

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

func TestThrottlePause(t *testing.T) {
	for queued, want := range map[int64]time.Duration{0: 0, 4000: 0, 4001: minThrottle, 5000: maxThrottle / 2, 6000: maxThrottle, 9000: maxThrottle} {
		require.Equal(t, want, throttlePause(queued, 8000), queued)
	}
	require.Zero(t, throttlePause(defaultMaxLag/2, 0))
	require.Equal(t, maxThrottle, throttlePause(defaultMaxLag, 0))
}

func TestThrottlingBeginsEarlierWithLittleMemory(t *testing.T) {
	require.EqualValues(t, 1<<30, throttleLimit(1<<30, 8<<30))
	require.EqualValues(t, defaultMaxLag, throttleLimit(0, 8<<30))
	require.Equal(t, maxThrottle, throttlePause(75<<20, throttleLimit(defaultMaxLag, 300<<20)))
	require.Zero(t, throttlePause(1<<20, throttleLimit(defaultMaxLag, -1)))
}

func TestWritesToOtherSlotsDoNotCountAgainstAMigration(t *testing.T) {
	t.Parallel()
	source, target := startPair(t)
	source.maxLag.Store(1000)
	target.once("SET", func() {
		source.do("SET", "{f}big", strings.Repeat("x", 1<<20))
		source.do("INCR", "{b}old")
	})
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveDone, state, message)
	require.Equal(t, "$1 2", target.do("GET", "{b}old"))
}

func TestMigrationFailsBeyondItsMemoryLimit(t *testing.T) {
	t.Parallel()
	source, target := startPair(t)
	source.maxLag.Store(1000)
	target.once("SET", func() { source.do("SET", "{b}big", strings.Repeat("x", 1000)) })
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveFailed, state)
	require.Equal(t, errMoveSlow.Error(), message)
	require.True(t, source.SlotTable().Mine(tagSlot))
}

// The client makes two changes for each that the target applies, unless writes are paused. So the target never
// catches up by itself, however fast the machine is.
func TestMigrationThrottlesAFasterClient(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startPair(t)
	source.maxLag.Store(1 << 20)
	var pauses atomic.Int32
	source.beforeHold = func() { pauses.Add(1) }
	writes := 1
	hook := func(command string) {
		more := map[string]int{"SET": int(slowRound / time.Millisecond), "INCR": 2}[strings.Fields(command)[0]]
		if more == 0 {
			return
		}
		defer time.Sleep(time.Duration(more) * time.Millisecond / 2)
		for range more {
			source.unlessHeld(func() {
				source.do("INCR", "{b}old")
				writes++
			})
		}
	}
	target.before.Store(&hook)
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveDone, state, message)
	require.Greater(t, pauses.Load(), int32(1))
	source.admission.Lock()
	defer source.admission.Unlock()
	require.Equal(t, strconv.Itoa(writes), strings.Fields(target.do("GET", "{b}old"))[1])
}

// The target applies 1 MiB per second, so one round of a long queue takes minutes.
func TestThrottleAdaptsWithinALongRound(t *testing.T) {
	const queued, piece = 256 << 20, 1 << 20
	for name, c := range map[string]struct {
		speed       float64 // of the clients without pauses, relative to the target
		begin       time.Duration
		least, most time.Duration // the throttle at the end
	}{
		"slower clients":        {speed: 0.5},
		"faster clients":        {speed: 4, least: 160 * time.Millisecond, most: 320 * time.Millisecond},
		"clients that finished": {speed: 0, begin: maxThrottle},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer near.Close()
			s := &Slots{host: new(testNode), timeout: replstate.NewTimeout(config.New())}
			x := &slotSender{s: s, nc: netx.NewConn(near)}
			x.flow.throttle.Store(int64(c.begin))
			buffer := make([]byte, piece)
			x.changes.queue = slices.Repeat([][]byte{buffer}, queued/piece)
			x.changes.size.Store(queued)
			go func() {
				for into := make([]byte, piece); ; {
					if _, err := far.Read(into); err != nil {
						return
					}
					const burst = 20 * time.Millisecond // of writes that pile up during a pause
					admitted := float64(burst) / float64(burst+time.Duration(x.flow.throttle.Load()))
					x.changes.size.Add(int64(c.speed * admitted * piece))
					time.Sleep(time.Second)
				}
			}()
			sent, err := x.sendChanges()
			require.NoError(t, err, name)
			require.EqualValues(t, queued, sent, name)
			require.Less(t, x.changes.size.Load(), sent*3/4, name)
			require.GreaterOrEqual(t, time.Duration(x.flow.throttle.Load()), c.least, name)
			require.LessOrEqual(t, time.Duration(x.flow.throttle.Load()), c.most, name)
			time.Sleep(time.Second) // the target's last piece
		})
	}
}

// The target stalls over the last write until the source has given up the pause.
func TestMigrationContinuesAfterAMissedPause(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startPair(t)
	var write sync.Once
	var stalls atomic.Int32
	source.beforeHold = func() { write.Do(func() { source.do("INCR", "{b}old") }) }
	target.once("INCR", func() {
		stalls.Add(1)
		poll.Until(t, func() bool { return source.holds.Load() == 0 })
		source.do("INCR", "{b}old")
	})
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveDone, state, message)
	require.EqualValues(t, 1, stalls.Load())
	require.Equal(t, "$1 3", target.do("GET", "{b}old"))
}

func TestMigrationOutlastsASlowLastStep(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startPair(t)
	target.once("CLUSTER SYNCSLOTS FINISH", func() { time.Sleep(handOverMost + 100*time.Millisecond) })
	state, message := migrateSlot(t, source, target)
	require.Equal(t, moveDone, state, message)
}

// The stream's offset can be in the middle of another client's transaction when the last changes are collected.
func TestOpenTransactionDoesNotHoldBackEarlierChanges(t *testing.T) {
	n := startNode(t)
	var set slots.Set
	set.Add(tagSlot)
	f := slotFilter{table: n.env.Table, slots: &set}
	take := func(commands ...[]byte) string {
		out, err := f.take(slices.Concat(commands...))
		require.NoError(t, err)
		return string(out)
	}
	multi, exec, incr := words("MULTI"), words("EXEC"), words("INCR", "{b}")
	require.Equal(t, string(incr), take(incr, multi, words("INCR", "{f}")))
	require.Equal(t, string(incr), take(incr))
	require.Empty(t, take(exec))
}

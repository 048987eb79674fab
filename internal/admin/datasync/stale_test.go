package datasync

import (
	"bufio"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestStaleKeysEndAtTheOffsetOfTheirCopy(t *testing.T) {
	s := staleKeys{limit: 1 << 20}
	copyAll := func(id string, offset int64) { s.copied(&staleCopy{id, offset, s.waiting}) }
	s.add("quiet")
	s.add("busy")
	copyAll("old", 100)
	s.advance("old", 99)
	require.True(t, s.has([]byte("quiet")), "the stream may still have writes that the copy includes")
	s.add("busy")
	s.advance("old", 100)
	require.False(t, s.has([]byte("quiet")))
	require.Equal(t, []string{"busy"}, s.waiting)

	copyAll("old", 200)
	s.advance("new", 300)
	require.Equal(t, []string{"busy"}, s.waiting, "the new primary may lack writes that the copy includes")
	copyAll("new", 300)
	s.advance("new", 300)
	require.Empty(t, s.copies)
	require.Zero(t, s.bytes)
}

func TestStaleKeysSpill(t *testing.T) {
	var s staleKeys
	defer s.spilled.waiting.Close()
	s.add("held")
	s.add("spilled")
	require.True(t, s.has([]byte("spilled")))
	require.EqualValues(t, 2, s.pending())
	s.spilled.waiting.Close()
	s.spilled.copied = &staleCopy{replicationID: "id", offset: 100}
	s.advance("id", 99)
	require.True(t, s.has([]byte("spilled")))
	s.advance("id", 100)
	require.False(t, s.has([]byte("spilled")) || s.lost)

	s.spilled.copied = &staleCopy{replicationID: "id", offset: 200}
	s.advance("new", 200)
	require.True(t, s.lost)
}

func TestThrottleCountsKeysAndBytes(t *testing.T) {
	limit := throttle{rate: 10}
	limit.spend(1000, 5000*bytesPerKey)
	require.InDelta(t, 10*time.Minute, limit.delay(), float64(time.Minute))
	require.Equal(t, 1, limit.batch())
	limit.lift(true)
	limit.spend(1000, 0)
	require.Zero(t, limit.delay())

	var none throttle
	none.spend(1<<30, 0)
	require.Zero(t, none.delay())
}

func TestChangedKeysAreBounded(t *testing.T) {
	changes := changedKeys{limit: 1}
	message := func(words ...string) (parts []resp.Value) {
		for _, word := range words {
			parts = append(parts, resp.Value{Str: word})
		}
		return parts
	}
	noteChanges(message("pmessage", "*", "__keyevent@1__:keymiss", "read"), &changes)
	noteChanges(message("pmessage", "*", "__keyspace@2__:a__:b", "set"), &changes)
	noteChanges(message("pmessage", "*", "__keyevent@2__:set", "a__:b"), &changes)
	require.False(t, changes.incomplete)
	noteChanges(message("pmessage", "*", "__keyevent@2__:set", "other"), &changes)
	names, incomplete := changes.take()
	require.Equal(t, map[int64][]string{2: {"a__:b"}}, names)
	require.True(t, incomplete)
}

func FuzzSourceReports(f *testing.F) {
	f.Add(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n")
	f.Add("*4\r\n+pmessage\r\n+p\r\n+__keyspace@1__:k\r\n+set\r\n")
	f.Add("cmdstat_set:calls=1,usec=2\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		v, _ := resp.ReadValue(bufio.NewReader(strings.NewReader(text)), resp.DefaultReplyLimits) // A partial value is input too.
		changes := changedKeys{limit: 1 << 20}
		noteChanges(v.Elems, &changes)
		for key := range changes.names {
			require.Contains(t, text, key.name)
		}
		require.LessOrEqual(t, len(parseCalls(text)), strings.Count(text, "cmdstat_"))
	})
}

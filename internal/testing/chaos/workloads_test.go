package chaos

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJudgeTTL(t *testing.T) {
	value := payload(0, 0)
	for i, c := range []struct {
		entry ttlEntry
		got   ttlReading
		want  string
	}{
		{ttlEntry{fate: confirmed}, ttlReading{10, 20, value, 50}, ""},
		{ttlEntry{fate: confirmed}, ttlReading{40, 60, value, ttlMissing}, ""},
		{ttlEntry{fate: acknowledged}, ttlReading{10, 20, "", ttlMissing}, ""},
		{ttlEntry{fate: confirmed, evictable: true}, ttlReading{10, 20, "", ttlMissing}, ""},
		{ttlEntry{fate: confirmed}, ttlReading{10, 20, "", ttlMissing}, "lost before its TTL ended"},
		{ttlEntry{fate: confirmed}, ttlReading{10, 20, value, -1}, "expires at -1 instead of 50"},
		{ttlEntry{fate: confirmed}, ttlReading{60, 70, value, 50}, "outlived its TTL"},
		{ttlEntry{fate: confirmed}, ttlReading{10, 20, "x", 50}, "corrupt value"},
		{ttlEntry{fate: rejected}, ttlReading{10, 20, value, 50}, "exists although the write was refused"},
	} {
		c.entry.deadline = 50
		require.Equal(t, c.want, judgeTTL(c.entry, c.got), i)
	}
}

func TestJudgeQueue(t *testing.T) {
	pushed := []fate{confirmed, acknowledged, rejected}
	require.Empty(t, judgeQueue(pushed, []pop{{"0", acknowledged}, {"0", confirmed}}, nil))
	require.Empty(t, judgeQueue(pushed, []pop{{fate: unanswered}}, nil))
	require.Equal(t, []string{"[0] are lost, and 0 pops got no reply"}, judgeQueue(pushed, nil, []string{"1"}))
	require.Equal(t, []string{"0 is duplicated"}, judgeQueue(pushed, []pop{{"0", confirmed}}, []string{"0"}))
	require.Equal(t, []string{"2 was never pushed"}, judgeQueue(pushed, nil, []string{"0", "2"}))
}

func TestJudgeLarge(t *testing.T) {
	sent := []fate{confirmed, unanswered, confirmed, acknowledged, rejected}
	for n, want := range []string{"older than a confirmed version", "", "", "", "holds a version that was refused", "corrupt value"} {
		require.Equal(t, want, judgeLarge(sent, 100, payload(n, 100)), n)
	}
	require.Equal(t, "corrupt value", judgeLarge(sent, 100, payload(2, 99)))
	require.Equal(t, "lost", judgeLarge(sent, 100, ""))
	require.Empty(t, judgeLarge(sent[3:], 100, ""))
}

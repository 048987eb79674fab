package compression

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/records"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

func TestShardDecides(t *testing.T) {
	var s Shard
	var used, saved int64
	f := Facts{Now: time.Unix(0, 0), Enabled: true, MaxMemory: 1600, Patience: time.Minute}
	f.Sizes = func() (int64, int64) { return used, saved }
	expect := func(mode Mode, problem string) {
		t.Helper()
		require.Equal(t, mode, s.Decide(&f))
		require.Contains(t, s.Status().Problem(), problem)
		require.Equal(t, problem == "", s.Status().Problem() == "")
	}
	expect(Compress, "")

	f.Replicas = map[string]bool{"a": true, "b": false}
	expect(Off, "its replica b")
	used, saved = 500, 1000
	expect(Expand, "does not compress")
	used = 1500 // a large write
	expect(Expand, "does not compress")

	f.Replicas = map[string]bool{"a": true}
	expect(Expand, "its replica b") // it may return
	f.Now = f.Now.Add(2 * time.Minute)
	expect(Compress, "")

	f.Replicas["c"] = false
	expect(Compress, "its replica c, which needs memory") // too late
	f.Replicas["c"] = true
	expect(Compress, "")

	f.Enabled = false
	expect(Off, "value-compression is off")
	used = 500
	expect(Expand, "")
	saved = 0
	expect(Off, "")

	f.Enabled, f.Follows, f.Replicas["c"] = true, true, false
	expect(Compress, "")
	require.Equal(t, "c", s.Status().Without)
}

func TestQueue(t *testing.T) {
	var q Queue[string]
	for i := range 2 * turnKeys {
		q.Push("a", Candidate{Hash: uint64(i), Bytes: 10})
		q.Push("a", Candidate{Hash: uint64(i), Bytes: 10})
	}
	q.Push("b", Candidate{Hash: 0, Bytes: 5})
	require.Equal(t, int64(20*turnKeys+5), q.Bytes())

	var order []string
	var batch Batch
	for q.Len() > 0 {
		db, taken := q.Take(&batch)
		for _, c := range taken {
			order = append(order, fmt.Sprint(db, c.Hash))
		}
	}
	require.Len(t, order, 2*turnKeys+1)
	require.Equal(t, []string{"a511", "b0", "a512"}, order[turnKeys-1:turnKeys+2])
	require.Zero(t, q.Bytes())

	q.Push("a", Candidate{Hash: 1})
	require.Equal(t, 1, q.Len(), "a key that was taken can be added again")
	q.Clear()
	q.Push("a", Candidate{Hash: 1})
	require.Equal(t, 1, q.Len())
}

func TestChurn(t *testing.T) {
	var c Churn
	for second := range int64(churnLimit - 1) {
		require.False(t, c.Note(7, second))
	}
	require.True(t, c.Note(7, churnLimit-1))
	require.False(t, c.Note(8, churnLimit))
	require.True(t, c.Note(7, churnLimit))
	require.False(t, c.Note(7, churnLimit+2))
}

func TestNotice(t *testing.T) {
	for _, on := range []bool{false, true} {
		limits := resp.AuthenticatedLimits(100)
		args, _, err := new(resp.Parser).Next(AppendNotice(nil, on), nil, &limits)
		require.NoError(t, err)
		got, ok := ParseNotice(args)
		require.True(t, ok)
		require.Equal(t, on, got)
		_, ok = ParseNotice(args[:3])
		require.False(t, ok)
	}
}

func TestRandomValuesAreRarelyTried(t *testing.T) {
	g, r := new(Library).NewGroup(nil), rand.NewChaCha8([32]byte{})
	value, tried := make([]byte, 1000), 0
	for range 10_000 {
		if g.Wants(Strings, len(value), r.Uint64()) {
			_, _ = r.Read(value)
			_, _, ok := g.Compress(Strings, nil, value, false)
			require.False(t, ok)
			tried++
		}
	}
	require.Less(t, tried, 600)
	_, _, ok := g.Compress(Strings, nil, []byte(strings.Repeat("text ", 100)), false)
	require.True(t, ok)
	require.True(t, g.Wants(Strings, 100, 1) && g.Wants(Strings, 100, 2), "one success ends that")
}

func TestRetrainsWhenTheDataChanges(t *testing.T) {
	testrun.Tier2(t)
	var l Library
	defer l.Close()
	firsts := 0
	g := l.NewGroup(func() { firsts++ })
	// feed compresses values until one has a dictionary other than the given one, and keeps that value.
	feed := func(old Index, value func(int) string) (plain string, packed []byte, index Index) {
		for i := range 100_000 {
			plain = value(i)
			packed, index, ok := g.Compress(Strings, nil, []byte(plain), false)
			if ok && index != old {
				return plain, packed, index
			}
			index.Release()
			l.mu.Lock()
			lesson := g.kinds[Strings].lesson
			training := lesson != nil && lesson.done != nil
			l.mu.Unlock()
			if training {
				<-lesson.done
			}
		}
		t.Fatal("no new dictionary")
		return
	}
	plain, packed, first := feed(0, records.JSON)
	require.Less(t, len(packed), len(plain)/3)
	_, _, second := feed(first, func(i int) string { return strings.ToUpper(records.JSON(i)) })
	require.Equal(t, 1, firsts)

	now := time.Now()
	l.Collect(now)
	require.Equal(t, 2, l.Len())
	got := make([]byte, len(plain))
	first.Decompress(got, packed)
	require.Equal(t, plain, string(got))

	first.Release()
	second.Release()
	l.Collect(now)
	require.Equal(t, 1, l.Len(), "the current dictionary stays for a while")
	l.Collect(now.Add(keepUnused))
	require.Zero(t, l.Len())
	require.Zero(t, l.Bytes())
	require.False(t, g.Revisits(Strings))
}

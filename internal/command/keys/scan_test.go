package keys

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// KEYS finds the same whether or not it looks at one slot only.
func TestKeysOfOneSlot(t *testing.T) {
	n := commandtest.NewNode(t)
	for i := range 500 {
		n.Do("SET", fmt.Sprintf("{tag}%d", i), "v")
		n.Do("SET", fmt.Sprintf("other%d", i), "v")
	}
	require.Len(t, n.Do("KEYS", "{tag}*").Elems, 500)
	require.Len(t, n.Do("KEYS", "?tag}*").Elems, 500)
	require.Len(t, n.Do("KEYS", "{tag}1??").Elems, 100)
	require.Len(t, n.Do("KEYS", "{other}*").Elems, 0)
	require.Len(t, n.Do("KEYS", "*").Elems, 1000)

	var importing slots.Set
	importing.Add(slots.Of([]byte("tag")))
	n.KS.Hide(&importing)
	for _, pattern := range []string{"{tag}*", "?tag}*", "{tag}1"} {
		require.Empty(t, n.Do("KEYS", pattern).Elems, pattern)
	}
}

func TestScanVisitsEverything(t *testing.T) {
	testrun.Tier2(t)
	n := commandtest.NewNode(t)
	var want []string
	for i := range 3000 {
		name := fmt.Sprintf("key:%d", i)
		if i%2 == 0 {
			name = fmt.Sprintf("{one}%d", i)
		}
		n.Do("SET", name, "v")
		want = append(want, name)
	}
	for _, count := range []string{"1", "7", "10", "5000"} {
		seen := map[string]bool{}
		cursor, calls := "0", 0
		for {
			v := n.Do("SCAN", cursor, "COUNT", count)
			for _, e := range v.Elems[1].Elems {
				seen[e.Str] = true
			}
			cursor = v.Elems[0].Str
			if calls++; cursor == "0" {
				break
			}
			require.Less(t, calls, 10_000)
			// Keys that come and go meanwhile do not hide the others.
			n.Do("SET", fmt.Sprint("new", calls), "v")
			n.Do("DEL", fmt.Sprint("new", calls-1))
		}
		for _, name := range want {
			require.True(t, seen[name], "%s with COUNT %s", name, count)
		}
	}
}

// A cursor may be anything: the walk ends nevertheless.
func FuzzScan(f *testing.F) {
	f.Add("0", "COUNT", "1")
	f.Add("9007199254740991", "MATCH", "a*")
	f.Add("-1", "TYPE", "string")
	f.Fuzz(func(t *testing.T, cursor, option, value string) {
		n := commandtest.NewNode(t)
		n.Do("MSET", "a", "1", "b", "2", "{a}b", "3")
		for range 100 {
			v := n.Do("SCAN", cursor, option, value)
			if v.IsError() {
				return
			}
			if cursor = v.Elems[0].Str; cursor == "0" {
				return
			}
		}
		t.Fatal("the walk does not end")
	})
}

func TestRandomKeyReachesEveryKey(t *testing.T) {
	n := commandtest.NewNode(t)
	names := []string{"a", "b", "{a}1", "{a}2", "{a}3", "{a}4", "c"}
	for _, name := range names {
		n.Do("SET", name, "v")
	}
	seen := map[string]int{}
	for range 2000 {
		seen[n.Do("RANDOMKEY").Str]++
	}
	for name, times := range seen {
		require.True(t, slices.Contains(names, name))
		require.Greater(t, times, 50, name)
	}
	require.Len(t, seen, len(names))
}

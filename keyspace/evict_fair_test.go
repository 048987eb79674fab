package keyspace

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// Recently used keys stay while there are plenty of unused ones, wherever both are stored.
func TestHotKeysStay(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	type placement func(i int) (db int, prefix string)
	in := func(db int, prefix string) placement { return func(int) (int, string) { return db, prefix } }
	const hot = 1500
	for name, layout := range map[string]struct {
		hot, cold placement
		coldKeys  int
	}{
		"hot database":        {in(1, ""), in(0, ""), 3000},
		"hot tag":             {in(0, "{a}"), in(0, ""), 3000},
		"cold tag":            {in(0, ""), in(0, "{a}"), 3000},
		"many hot tags":       {func(i int) (int, string) { return 0, fmt.Sprintf("{%d}", i%30) }, in(0, ""), 3000},
		"small cold database": {in(0, ""), in(1, ""), 100},
		"pinned databases":    {func(i int) (int, string) { return i % 15, fmt.Sprintf("{%d}", i%15) }, in(15, "{a}"), 400},
	} {
		for _, policy := range []Policy{AllKeysLRU, AllKeysLFU, VolatileLRU, VolatileLFU, VolatileTTL} {
			t.Run(name+"/"+policy.String(), func(t *testing.T) {
				c := newCache(t, policy)
				fill := func(where placement, name string, n int) {
					for i := range n {
						db, prefix := where(i)
						c.put(db, fmt.Sprint(prefix, name, i), c.now+3600_000)
					}
				}
				fill(layout.cold, "cold", layout.coldKeys)
				c.now += 120_000
				fill(layout.hot, "hot", hot)
				victims := strings.Join(c.evict(layout.coldKeys/2), " ")
				assert.LessOrEqual(t, strings.Count(victims, "hot"), hot/100)
			})
		}
	}
}

// A brief lock on the slot of the unused keys costs no other key. A long one does not stop eviction.
func TestBestVictimIsLocked(t *testing.T) {
	c := newCache(t, AllKeysLRU)
	for _, tag := range []string{"{cold}", "{hot}"} {
		for i := range 500 {
			c.put(0, fmt.Sprint(tag, i), 0)
		}
		c.now += 10_000
	}
	c.evict(50)
	cold := slots.Of([]byte("cold"))
	for range 2 {
		require.True(t, c.ks.TryLock(cold))
		for range lockPatience {
			require.Equal(t, EvictedLater, c.v.Evict(&c.rules, c.now, false))
		}
		require.Contains(t, c.evict(20)[0], "{hot}")
		c.ks.Unlock(cold)
		require.Contains(t, c.evict(1)[0], "{cold}")
	}
}

// Of keys with equal LFU counters, those of the database that is read less are evicted first.
func TestLFUTiesSpareTheBusierDatabase(t *testing.T) {
	c := newCache(t, AllKeysLFU)
	for i := range 1000 {
		c.put(0, fmt.Sprint("read", i), 0)
		c.get(fmt.Sprint("read", i))
		c.put(0, fmt.Sprint("new", i), 0)
		c.put(1, fmt.Sprint("cold", i), 0)
	}
	c.evict(200) // The means settle.
	for _, key := range c.evict(300) {
		require.Contains(t, key, "cold")
	}
}

// With as many samples as keys, the order of eviction is exact.
func TestEnoughSamplesFindTheBestVictim(t *testing.T) {
	c := newCache(t, VolatileTTL)
	c.rules.Samples = 1000
	for i := range 1000 {
		c.put(0, fmt.Sprint(i), c.now+1+int64(i))
	}
	for i, key := range c.evict(50) {
		require.Equal(t, fmt.Sprint(i), key)
	}
}

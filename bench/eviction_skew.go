//go:build linux

package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/testing/testserver"
)

// A skew places the key of a popularity rank. The hot keys are the most popular ones, and fill a third of the cache.
type skew struct {
	name  string
	place func(rank int, hot bool) cachedKey
}

type cachedKey struct {
	db   int
	tag  string
	size int
}

const skewValue = 1000 // bytes; large, so that client buffers displace few keys

var skews = []skew{
	{"even", hotAndCold(cachedKey{0, "", skewValue}, cachedKey{0, "", skewValue})},
	{"hot database", hotAndCold(cachedKey{1, "", skewValue}, cachedKey{0, "", skewValue})},
	{"hot tag", hotAndCold(cachedKey{0, "{a}", skewValue}, cachedKey{0, "", skewValue})},
	{"cold tag", hotAndCold(cachedKey{0, "", skewValue}, cachedKey{0, "{a}", skewValue})},
	{"large cold values", hotAndCold(cachedKey{0, "", skewValue}, cachedKey{1, "", 4 * skewValue})},
	// Each database has one slot, as a pinned database does.
	{"16 one-slot databases", func(rank int, hot bool) cachedKey {
		db := rank % 8
		if hot {
			db += 8
		}
		return cachedKey{db, "{" + strconv.Itoa(db) + "}", skewValue}
	}},
}

func hotAndCold(hotKey, coldKey cachedKey) func(int, bool) cachedKey {
	return func(_ int, hot bool) cachedKey {
		if hot {
			return hotKey
		}
		return coldKey
	}
}

var skewPolicies = []string{"allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"}

// evictionSkew compares the hit rates of all policies when popularity depends on the database, the slot or the size.
func (c *config) evictionSkew() error {
	for _, s := range skews {
		// The traces are paced and mostly wait, so they run at the same time.
		var wg sync.WaitGroup
		var mu sync.Mutex
		var failed error
		rates := samples{}
		for _, policy := range skewPolicies {
			for _, ct := range c.contenders {
				r, err := ct.start("--maxmemory-policy", policy)
				if err != nil {
					wg.Wait()
					return err
				}
				wg.Go(func() {
					defer r.Kill()
					rate, err := r.skewedHitRate(s, max(int(c.keys/250), 500), 25*c.each)
					mu.Lock()
					defer mu.Unlock()
					rates.add(policy, ct.bin.Name, 100*rate)
					failed = errors.Join(failed, err)
				})
			}
		}
		if wg.Wait(); failed != nil {
			return failed
		}
		for _, policy := range skewPolicies {
			c.report.add(Row{Section: "eviction: hit rate, " + s.name, Case: policy, Unit: "%", Values: rates[policy]})
		}
	}
	return nil
}

// skewedHitRate plays a Zipf trace of GET, and SET after a miss. It sets maxmemory to the memory in use once room keys are
// stored, so that servers differ by their victims and not by their memory per key. The trace is spread over a duration,
// because the LRU clock counts seconds. The first third warms the cache.
func (r *running) skewedHitRate(s skew, room int, duration time.Duration) (float64, error) {
	c, err := testserver.Dial(r.Addr)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	const batch = 20
	z, value := newZipf(uint64(10*room), 0.9, 1), strings.Repeat("x", 4*skewValue)
	// send sends GET or SET for each rank, and returns the ranks whose replies were null.
	send := func(command string, ranks []string) ([]string, error) {
		var text []byte
		var replies []string
		for _, name := range ranks {
			rank, _ := strconv.Atoi(name)
			k := s.place(rank, rank < room/3)
			args := []string{command, k.tag + name}
			if command == "SET" { // Popular keys get longer TTLs, for volatile-ttl.
				args = append(args, value[:k.size], "EX", strconv.Itoa(3600+10*room-rank))
			}
			text = testserver.AppendCommand(testserver.AppendCommand(text, "SELECT", strconv.Itoa(k.db)), args...)
			replies = append(replies, "SELECT", name)
		}
		return missesOf(c, text, replies)
	}
	batches, start := 12*room/batch, time.Now()
	stored, hits, seen := 0, 0, 0
	for i := range batches {
		time.Sleep(time.Until(start.Add(duration * time.Duration(i) / time.Duration(batches))))
		ranks := make([]string, batch)
		for j := range ranks {
			ranks[j] = fmt.Sprint(z.next())
		}
		misses, err := send("GET", ranks)
		if err == nil {
			_, err = send("SET", misses)
		}
		if err == nil && stored < room {
			if stored += len(misses); stored >= room {
				_, err = r.do("CONFIG", "SET", "maxmemory", fmt.Sprint(r.used()))
			}
		}
		if err != nil {
			return 0, err
		}
		if i >= batches/3 {
			hits += batch - len(misses)
			seen += batch
		}
	}
	return float64(hits) / float64(seen), nil
}

//go:build linux

package main

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"clusternode/internal/testing/testserver"
)

const (
	// cacheShare is the size of the records divided by maxmemory. They must not fit even when they are compressed.
	cacheShare = 5
	// cacheReadsPerKey is the length of the trace divided by the number of records.
	cacheReadsPerKey = 4
)

// fullCache compares the keys that the servers hold under one maxmemory, and their hit rates on one trace.
func (c *compressionRun) fullCache() error {
	// A record's popularity is its index, so the first writes come in an unrelated order.
	commands := asStrings(c.records)
	var shuffled [][]string
	for _, i := range fixedOrder(len(commands)) {
		shuffled = append(shuffled, commands[i])
	}
	maxMemory := totalLength(c.records) / cacheShare
	fill := func(r *running) error { return r.storeAll(shuffled) }
	rs, err := c.startFilled(append([]contender{c.on}, c.peers...), fill,
		"--maxmemory", strconv.Itoa(maxMemory), "--maxmemory-policy", "allkeys-lru")
	if err != nil {
		return err
	}
	defer killAll(rs)
	rates := make([]float64, len(rs))
	err = inParallel(len(rs), func(i int) (err error) {
		if rates[i], err = rs[i].recordHitRate(commands, c.cacheTime); err != nil {
			return fmt.Errorf("%s: %w", rs[i].Binary.Name, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	s := samples{}
	for i, r := range rs {
		reply, errReply := r.do("DBSIZE")
		keys, errKeys := strconv.ParseFloat(reply.Str, 64)
		size, errSize := resident(r.PID())
		if err := errors.Join(errReply, errKeys, errSize); err != nil {
			return err
		}
		s.add("keys", r.Binary.Name, keys)
		s.add("hit rate", r.Binary.Name, 100*rates[i])
		s.add("resident", r.Binary.Name, float64(size-r.empty)/1e6)
	}
	title := fmt.Sprintf("full cache of %.0f MB", float64(maxMemory)/1e6)
	c.add(Row{Section: title, Case: "keys held", Unit: "keys", Values: s["keys"]}, atLeast(2))
	c.add(Row{Section: title, Case: "hit rate", Unit: "%", Values: s["hit rate"]}, aboveOne)
	c.report.add(Row{Section: title, Case: "resident memory", Unit: "MB", Values: s["resident"], Less: true})
	return nil
}

// recordHitRate plays a Zipf trace of GET, with the key's SET after a miss, and returns the share of hits in the second
// half. The trace is spread over a duration, because the LRU clock counts seconds.
func (r *running) recordHitRate(sets [][]string, duration time.Duration) (float64, error) {
	const batch = 50
	conn, err := testserver.Dial(r.Addr)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	z := newZipf(uint64(len(sets)), 0.9, 1)
	batches := cacheReadsPerKey*len(sets)/batch + 1
	start := time.Now()
	var text []byte
	var hits, seen int
	for i := range batches {
		time.Sleep(time.Until(start.Add(duration * time.Duration(i) / time.Duration(batches))))
		text = text[:0]
		var keys []string
		setOf := map[string][]string{}
		for range batch {
			set := sets[z.next()]
			setOf[set[1]] = set
			keys = append(keys, set[1])
			text = testserver.AppendCommand(text, "GET", set[1])
		}
		misses, err := missesOf(conn, text, keys)
		if err != nil {
			return 0, err
		}
		text = text[:0]
		for _, key := range misses {
			text = testserver.AppendCommand(text, setOf[key]...)
		}
		if _, err := missesOf(conn, text, misses); err != nil {
			return 0, err
		}
		if i >= batches/2 {
			hits += batch - len(misses)
			seen += batch
		}
	}
	return float64(hits) / float64(seen), nil
}

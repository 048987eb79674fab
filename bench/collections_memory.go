//go:build linux

package main

import (
	"fmt"
	"strings"
	"time"
)

// footprint is collections whose resident bytes are measured.
type footprint struct {
	name  string
	count uint64 // of what the bytes are divided by
	fill  filling
}

// footprints are the cases for `keys` elements in the largest collections.
func footprints(keys uint64) []footprint {
	some := keys / 5
	each := func(n int, word string) string { return strings.Repeat(word+" ", n) }
	many := func(n uint64, name, text string) footprint {
		return footprint{name, n, filling{n, strings.Fields(text)}}
	}
	// one is a single collection to which each command adds ten elements.
	one := func(name, command, element string) footprint {
		commands, args := keys/10, []string{command, "one"}
		for i := range 10 {
			args = append(args, words(element, i, commands)...)
		}
		return footprint{name, 10 * commands, filling{commands, args}}
	}
	fields := ""
	for i := range 10 {
		fields += fmt.Sprintf("f%d vvvvvvvv{1000000} ", i) // 20 B
	}
	key := fmt.Sprintf("key:{%d+}", some)
	zset, integers := "", ""
	for i := range 20 {
		integers += fmt.Sprintf("%d ", 1000*i+7)
	}
	for i := range 100 {
		zset += fmt.Sprintf("%d member:%d ", i*7%100, i)
	}
	return []footprint{
		many(some, "hash of 10 fields of 2 + 20 B", fmt.Sprintf("HSET key:{%d+} %s", some, fields)),
		many(some, "list of 20 x 10 B", "RPUSH "+key+" "+each(20, "abcdefghij")),
		many(some, "set of 20 integers", "SADD "+key+" "+integers),
		many(some, "set of 10 x 12 B", "SADD "+key+" "+strings.Join([]string{"aaaaaaaaaaa1", "aaaaaaaaaaa2", "aaaaaaaaaaa3", "aaaaaaaaaaa4", "aaaaaaaaaaa5", "aaaaaaaaaaa6", "aaaaaaaaaaa7", "aaaaaaaaaaa8", "aaaaaaaaaaa9", "aaaaaaaaaaa0"}, " ")),
		many(keys/50, "sorted set of 100", fmt.Sprintf("ZADD key:{%d+} %s", keys/50, zset)),
		one("one sorted set, per member", "ZADD", "{1000000} member%d{%d+}"),
		one("one hash, per field", "HSET", "field%d{%d+} vvvvvvvvvvvvvvvvvvvv"),
		one("one set, per member", "SADD", "member%d{%d+}"),
		{"one stream of 2 fields, per entry", keys, filling{keys, words("XADD one * field {%d+} other vvvvvvvvvv", keys)}},
	}
}

// collectionMemory measures the resident bytes of collections.
func (c *config) collectionMemory() error {
	for _, f := range footprints(c.keys / 4) {
		values, err := c.together(func(ct contender) (float64, error) { return footprintOf(ct, f) })
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		c.report.add(Row{Section: "memory of collections", Case: f.name, Unit: "B", Values: values, Less: true})
	}
	return nil
}

// footprintOf is the resident bytes of one collection or element.
func footprintOf(ct contender, f footprint) (float64, error) {
	r, err := ct.startNow()
	if err != nil {
		return 0, err
	}
	defer r.Kill()
	if err := r.warm(f.fill); err != nil {
		return 0, err
	}
	if err := r.storeOne(f.fill); err != nil {
		return 0, err
	}
	time.Sleep(settle / 2)
	return r.bytesPer(f.count)
}

// warm makes the server hold what any load makes it hold, buffers and the pages of its program that run the commands, so that no
// share of it counts as part of a collection, and reads its resident bytes anew.
func (r *running) warm(with filling) error {
	for _, f := range []filling{{10_000, words("SET warm {1000000}")}, {10_000, words("DEL warm")}, {1, with.args}} {
		if err := r.storeOne(f); err != nil {
			return err
		}
	}
	time.Sleep(settle / 3)
	return r.noteEmpty()
}

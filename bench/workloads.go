//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// keysPerCommand is the number of keys in MSET and MGET.
const keysPerCommand = 10

// largeData is the size of a data set of large values.
const largeData = 128 * mib

// workload is one kind of traffic.
type workload struct {
	name       string
	pipeline   int
	conns      int // 0: the value of -conns
	data       dataset
	warmUp     time.Duration // the least time until the server is in a steady state
	floorReply string        // if set, the floor takes turns too and sends this reply
	requests   func(*running) (load.Filler, error)
}

func (w workload) pipelined() workload {
	w.pipeline = 16
	return w
}

// brief reports that half of the time is enough: the values are small, nothing expires, and the floor takes no part.
func (w workload) brief() bool { return w.data.size <= 4<<10 && w.warmUp == 0 && w.floorReply == "" }

func (w workload) withFloor(reply string) workload {
	w.floorReply = reply
	return w
}

const okReply = "+OK\r\n"

func bulkReply(value string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(value), value) }

// fixed makes a workload whose requests do not depend on the server.
func fixed(name string, data dataset, fill load.Filler) workload {
	return workload{name: name, pipeline: 1, data: data, requests: func(*running) (load.Filler, error) { return fill, nil }}
}

// keyBelow is the argument of a load.Pattern for a random key of a data set.
func keyBelow(keys uint64) string { return fmt.Sprintf("key:{%d}", keys) }

func setOf(d dataset) workload {
	return fixed("SET "+byteSize(d.size), d, load.NewCommand(d.keys, false, "SET", "KEY", strings.Repeat("x", d.size)))
}

func getOf(d dataset) workload {
	return fixed("GET "+byteSize(d.size), d, load.NewCommand(d.keys, false, "GET", "KEY"))
}

// deployments lists all that the ops section measures. Workloads with the same data are adjacent.
func deployments(keys uint64) []deployment {
	small := dataset{keys: keys, size: valueSize}
	tagged := dataset{keys: keys, size: valueSize, tagged: true}
	set, get := setOf(small), getOf(small)
	// Every round stores the data again, which is slow with a replica or an AOF. Their cost and that of TLS is per request.
	few := dataset{keys: max(keys/10, 1), size: valueSize}
	fewSet, fewGet := setOf(few), getOf(few)
	large := setOf(dataset{keys: min(keys, largeData/(100<<10)), size: 100 << 10})
	groups, value := max(keys/keysPerCommand, 1), strings.Repeat("x", valueSize)
	return []deployment{
		{workloads: slices.Concat(smallValues(small), otherSizes(keys), otherTypes(keys), scripted(keys))},
		{name: "with io_uring", ifKnown: [2]string{"io-uring", "auto"}, workloads: []workload{set.withFloor(okReply), set.withFloor(okReply).pipelined(), get.withFloor(bulkReply(value))}},
		{name: "cluster", args: []string{"--cluster-enabled", "yes"}, workloads: []workload{
			set.pipelined(), get.pipelined(), set, scanOf(small),
			fixed("MSET of 10", tagged, sameSlot("MSET", groups, false, value)).pipelined(),
			fixed("MGET of 10", tagged, sameSlot("MGET", groups, false, "")).pipelined(),
		}},
		{name: "replica", replica: true, workloads: []workload{fewSet.pipelined(), fewSet, large}},
		{name: "AOF everysec", args: logged("everysec"), workloads: []workload{fewSet.pipelined(), fewSet}},
		{name: "AOF always", args: logged("always"), workloads: []workload{fewSet}},
		{name: "TLS", tls: true, workloads: []workload{fewSet.pipelined(), fewGet.pipelined(), fewGet, large}},
	}
}

func smallValues(d dataset) []workload {
	key, value := keyBelow(d.keys), strings.Repeat("x", d.size)
	mset := append([]string{"MSET"}, slices.Repeat([]string{key, value}, keysPerCommand)...)
	mget := append([]string{"MGET"}, slices.Repeat([]string{key}, keysPerCommand)...)
	transaction := load.Sequence(load.NewPattern("MULTI"), load.NewPattern("GET", key), load.NewPattern("SET", key, value), load.NewPattern("EXEC"))
	cached := dataset{keys: d.keys, size: d.size, ttl: true}
	cache := fixed("Cache with TTLs", cached, cacheTraffic(d.keys))
	cache.warmUp = shortTTL // until the first keys expire
	set := setOf(d).withFloor(okReply)
	get := getOf(d).withFloor(bulkReply(value))
	return []workload{
		set.pipelined(), get.pipelined(), set, get,
		fixed("MSET of 10", d, load.NewPattern(mset...)).pipelined(),
		fixed("MGET of 10", d, load.NewPattern(mget...)).pipelined(),
		fixed("MULTI, GET, SET, EXEC", d, transaction).pipelined(),
		scanOf(d),
		fixed("INFO", d, load.NewPattern("INFO")),
		cache.pipelined(), cache,
	}
}

const shortTTL = 500 * time.Millisecond

// cacheTraffic is eight GETs, a SET with a long TTL and a SET whose key expires after shortTTL.
func cacheTraffic(keys uint64) load.Filler {
	key, value := keyBelow(keys), strings.Repeat("x", valueSize)
	gets := slices.Repeat([]load.Filler{load.NewPattern("GET", key)}, 4)
	return load.Sequence(slices.Concat(
		gets, []load.Filler{load.NewPattern("SET", key, value, "EX", "3600")},
		gets, []load.Filler{load.NewPattern("SET", "short:"+key, value, "PX", fmt.Sprint(shortTTL.Milliseconds()))})...)
}

func otherSizes(keys uint64) []workload {
	tiny := dataset{keys: max(keys/10, 1), size: 16}
	out := []workload{setOf(tiny).pipelined(), getOf(tiny).pipelined()}
	for _, size := range []int{4 << 10, 100 << 10, mib, 8 * mib} {
		d := dataset{keys: min(keys, uint64(largeData/size)), size: size}
		set, get := setOf(d), getOf(d)
		if size > mib {
			set.conns, get.conns = 4, 4
		} else if size >= 100<<10 {
			set = set.withFloor(okReply)
		}
		out = append(out, set, get)
	}
	return out
}

// otherTypes spread their commands over a hundredth of the keys, with up to 20 elements each. A round is too short to
// fill more collections.
func otherTypes(keys uint64) []workload {
	n, value := max(keys/100, 1), strings.Repeat("v", 20)
	var out []workload
	for _, w := range []struct{ name, commands string }{
		{"INCR", "INCR key:{%[1]d}"},
		{"HSET, HGET", "HSET key:{%[1]d} field:{20} %[2]s; HGET key:{%[1]d} field:{20}"},
		{"LPUSH, RPOP", "LPUSH key:{%[1]d} %[2]s; RPOP key:{%[1]d}"},
		{"SADD", "SADD key:{%[1]d} member:{20}"},
		{"ZADD", "ZADD key:{%[1]d} {1000000} member:{20}"},
		{"XADD", "XADD key:{%[1]d} MAXLEN 20 * field %[2]s"},
	} {
		d := dataset{keys: n, commands: fmt.Sprintf(w.commands, n, value)}
		out = append(out, fixed(w.name, d, sequenceOf(d.commands)).pipelined())
	}
	return out
}

// sequenceOf parses commands that are separated by semicolons and have the arguments of load.Pattern.
func sequenceOf(commands string) load.Filler {
	var patterns []load.Filler
	for command := range strings.SplitSeq(commands, ";") {
		patterns = append(patterns, load.NewPattern(strings.Fields(command)...))
	}
	return load.Sequence(patterns...)
}

func scripted(keys uint64) []workload {
	w := workload{name: "EVALSHA token bucket", pipeline: 1, data: dataset{owner: "script"}}
	w.requests = func(r *running) (load.Filler, error) {
		call, err := r.loadScript(scriptCase{body: tokenBucket, args: []string{"100", "10"}, want: "1"})
		return load.NewCommand(min(keys, scriptKeys), false, call...), err
	}
	return []workload{w.pipelined(), w}
}

// scanCalls cover more keys than a CPU cache holds.
const scanCalls = 4000

// scanOf records the cursors of an iteration, up to scanCalls, and then repeats its calls.
func scanOf(d dataset) workload {
	return workload{name: "SCAN COUNT 100", pipeline: 1, data: d, requests: func(r *running) (load.Filler, error) {
		c, err := testserver.Dial(r.Addr)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		var calls []load.Filler
		for cursor := "0"; len(calls) == 0 || cursor != "0" && len(calls) < scanCalls; {
			args := []string{"SCAN", cursor, "COUNT", "100"}
			v, err := c.Do(args...)
			if err != nil {
				return nil, err
			}
			if len(v.Elems) != 2 {
				return nil, fmt.Errorf("%s: %q returned %q", r.Binary.Name, args, v.Str)
			}
			calls, cursor = append(calls, load.NewPattern(args...)), v.Elems[0].Str
		}
		return load.Sequence(calls...), nil
	}}
}

// sameSlot makes commands with keysPerCommand keys that share a hash tag, each followed by the value if there is one.
// The tag is a number below groups: random, or else sequential.
func sameSlot(command string, groups uint64, sequential bool, value string) load.Filler {
	const tag = "{000000000000}:"
	args := []string{command}
	for i := range keysPerCommand {
		if args = append(args, tag+strconv.Itoa(i)); value != "" {
			args = append(args, value)
		}
	}
	parts := strings.Split(string(load.AppendArgs(nil, args...)), tag)
	var next uint64
	var text []byte
	return load.FillFunc(func(dst []byte, rng *rand.Rand) []byte {
		if next = (next + 1) % groups; !sequential {
			next = rng.Uint64N(groups)
		}
		text = fmt.Appendf(text[:0], "{%012d}:", next)
		dst = append(dst, parts[0]...)
		for _, part := range parts[1:] {
			dst = append(append(dst, text...), part...)
		}
		return dst
	})
}

// byteSize prints a size in the largest unit that divides it.
func byteSize(n int) string {
	switch {
	case n%mib == 0:
		return fmt.Sprintf("%d MiB", n/mib)
	case n%1024 == 0:
		return fmt.Sprintf("%d KiB", n/1024)
	}
	return fmt.Sprintf("%d B", n)
}

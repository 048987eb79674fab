//go:build linux

package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"clusternode/bench/load"
)

// mix is the traffic of one kind of application, without pipelining.
type mix struct {
	name    string
	fill    func(*running) error
	traffic load.Filler
}

// mixLeadIn can be short, because no key of a mix expires within a round.
const mixLeadIn = 150 * time.Millisecond

// mixes measures CPU time and latency of three kinds of applications in an open loop.
func (c *config) mixes() error {
	for _, m := range []mix{skewedCache(c.keys), sessionStore(max(c.keys/10, 1)), jobQueue()} {
		if !c.only.MatchString(m.name) {
			continue
		}
		rs, err := c.startFilled(c.variants(), m.fill)
		if err == nil {
			err = c.pace(rs, openLoop{traffic: m.traffic, leadIn: mixLeadIn, length: 5 * c.each / 2}, fmt.Sprintf("mixes at %d/s", pacedRate), m.name)
			killAll(rs)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return nil
}

// mixText is the source of all values.
var mixText = strings.Repeat(storedValue, 256)

// skewedValue has a Pareto distribution of sizes from 48 bytes to 16 KiB. The median is 85 bytes, and 1% exceed 2 KiB.
func skewedValue(rng *rand.Rand) string {
	size := 48 / math.Pow(1-rng.Float64(), 1/1.2)
	return mixText[:int(min(size, float64(len(mixText))))]
}

// skewedIndex approximates a Zipf distribution with exponent 1. Popular keys are not neighbors in the order of the fill.
func skewedIndex(keys uint64, rng *rand.Rand) uint64 {
	const prime = 2654435761
	rank := uint64(math.Pow(float64(keys+1), rng.Float64()))
	return rank * prime % keys
}

func keyName(n uint64) string { return string(load.AppendKey(make([]byte, 0, load.KeyLength), n)) }

// skewedCache is 90% GET and 10% SET with a TTL. Each SET draws a new size.
func skewedCache(keys uint64) mix {
	set := func(dst []byte, n uint64, rng *rand.Rand) []byte {
		return load.AppendArgs(dst, "SET", keyName(n), skewedValue(rng), "EX", "3600")
	}
	fill := func(r *running) error {
		var n uint64
		next := func(dst []byte, rng *rand.Rand) []byte {
			n++
			return set(dst, n%keys, rng)
		}
		_, err := load.Run(load.Plan{Addr: r.Addr, Conns: 8, Pipeline: 256, Count: int64(keys), Fill: load.FillFunc(next)})
		return errors.Join(err, r.finishRehashing(keys))
	}
	request := func(dst []byte, rng *rand.Rand) []byte {
		n := skewedIndex(keys, rng)
		if rng.IntN(10) == 0 {
			return set(dst, n, rng)
		}
		return load.AppendArgs(dst, "GET", keyName(n))
	}
	return mix{name: "Skewed cache", fill: fill, traffic: load.FillFunc(request)}
}

// sessionStore keeps sessions in hashes with a sliding TTL. Of the page views, 75% read a session, 20% also change it,
// and 5% replace it.
func sessionStore(sessions uint64) mix {
	login := func(n uint64, rng *rand.Rand) [][]string {
		return [][]string{
			{"HSET", keyName(n), "user", strconv.Itoa(rng.IntN(1e9)), "token", mixText[:32], "agent", mixText[:60], "locale", "en-US", "page", mixText[:24]},
			{"EXPIRE", keyName(n), "1800"},
		}
	}
	view := func(_ uint64, rng *rand.Rand) [][]string {
		n := rng.Uint64N(sessions)
		key := keyName(n)
		switch percent := rng.IntN(100); {
		case percent < 5:
			return append([][]string{{"DEL", key}}, login(n, rng)...)
		case percent < 25:
			return [][]string{{"HGETALL", key}, {"HSET", key, "page", mixText[:8+rng.IntN(48)]}, {"EXPIRE", key, "1800"}}
		}
		return [][]string{{"HGETALL", key}, {"EXPIRE", key, "1800"}}
	}
	return mix{
		name:    "Sessions",
		fill:    func(r *running) error { return errors.Join(r.perform(login, sessions), r.finishRehashing(sessions)) },
		traffic: action(view).from(0),
	}
}

// The job queue has a constant number of jobs in each state.
const (
	waitingJobs   = 1000
	activeJobs    = 100
	completedJobs = 1000
	allJobs       = waitingJobs + activeJobs + completedJobs
)

// jobQueue is a reliable queue: a hash per job, lists of the waiting and active jobs, and a sorted set of completed ones.
func jobQueue() mix {
	return mix{
		name:    "Job queue",
		fill:    func(r *running) error { return r.perform(advanceJobs, allJobs) },
		traffic: action(advanceJobs).from(allJobs),
	}
}

// advanceJobs adds job n, and moves the oldest job of each state to the next one.
func advanceJobs(n uint64, rng *rand.Rand) [][]string {
	now := strconv.FormatUint(n, 10)
	commands := [][]string{
		{"HSET", keyName(n), "name", "send-mail", "data", mixText[:100+rng.IntN(400)], "added", now},
		{"LPUSH", "waiting", keyName(n)},
	}
	if n >= waitingJobs {
		commands = append(commands, []string{"BLMOVE", "waiting", "active", "RIGHT", "LEFT", "1"}, []string{"HGETALL", keyName(n - waitingJobs)})
	}
	if n >= waitingJobs+activeJobs {
		job := keyName(n - waitingJobs - activeJobs)
		commands = append(commands, []string{"HSET", job, "finished", now}, []string{"LREM", "active", "-1", job}, []string{"ZADD", "completed", now, job})
	}
	if n >= allJobs {
		commands = append(commands, []string{"ZREMRANGEBYRANK", "completed", "0", strconv.Itoa(-completedJobs - 1)}, []string{"DEL", keyName(n - allJobs)})
	}
	return commands
}

// action returns the commands of an application's nth step.
type action func(n uint64, rng *rand.Rand) [][]string

// from yields the commands of the steps from n on, one per request.
func (a action) from(n uint64) load.Filler {
	var pending [][]string
	return load.FillFunc(func(dst []byte, rng *rand.Rand) []byte {
		if len(pending) == 0 {
			pending = a(n, rng)
			n++
		}
		dst = load.AppendArgs(dst, pending[0]...)
		pending = pending[1:]
		return dst
	})
}

// perform runs the first steps of an action in order.
func (r *running) perform(a action, steps uint64) error {
	sent := uint64(0)
	var padded action = func(n uint64, rng *rand.Rand) [][]string {
		sent = n
		if n >= steps {
			return [][]string{{"PING"}} // completes the last pipeline
		}
		return a(n, rng)
	}
	const pipeline = 512
	session, err := load.Open(load.Plan{Addr: r.Addr, Conns: 1, Pipeline: pipeline, Count: pipeline, Fill: padded.from(0)})
	if err != nil {
		return err
	}
	defer session.Close()
	for err == nil && sent < steps {
		_, err = session.Run(0)
	}
	return err
}

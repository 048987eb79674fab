//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"time"

	"clusternode/bench/load"
)

const (
	// pacedRate is the rate of the open loops, in requests per second.
	pacedRate = 20_000
	// pacedTurn is the longest turn of an open loop. It includes the work that a server does once a second.
	pacedTurn = time.Second
)

// openLoop is a load at pacedRate.
type openLoop struct {
	traffic load.Filler
	leadIn  time.Duration // unmeasured load before each turn, in which a resumed server catches up
	length  time.Duration // of all turns of a server
	floor   bool          // the floor takes turns with plain GETs, and shows the latency of the machine itself
}

// paced measures the latency of the cache workload in an open loop, with -keys and with -pace-keys keys.
func (c *config) paced() error {
	for _, keys := range slices.Compact([]uint64{c.keys, c.paceKeys}) {
		if !c.only.MatchString("Cache with TTLs, " + count(keys)) {
			continue
		}
		if err := c.pacedOver(keys); err != nil {
			return fmt.Errorf("%s: %w", count(keys), err)
		}
	}
	return nil
}

func (c *config) pacedOver(keys uint64) (err error) {
	// Storing the large data set takes longer than all of its rounds, so they share their processes.
	large := keys > c.keys
	rs := c.kept
	if !large || rs == nil {
		rs, err = c.startFilled(c.variants(), func(r *running) error {
			return errors.Join(r.fill(keys, valueSize, "EX", "3600"), r.finishRehashing(keys))
		})
		if err != nil {
			return err
		}
	}
	loop := openLoop{traffic: cacheTraffic(keys), leadIn: shortTTL, length: 5 * c.each, floor: !large}
	if large {
		c.kept = rs
		loop.length /= 2
	} else {
		defer killAll(rs)
	}
	perKey := map[string]float64{}
	for _, r := range rs {
		if perKey[r.Binary.Name], err = r.bytesPer(keys); err != nil {
			return err
		}
	}
	section := fmt.Sprintf("paced: cache at %d/s", pacedRate)
	c.report.add(Row{Section: section, Case: "resident per key, " + count(keys), Unit: "B", Values: perKey, Less: true})
	return c.pace(rs, loop, section, count(keys))
}

// finishRehashing looks up keys, which advances an incremental rehash that a fill has begun. Redis and Valkey would
// otherwise continue it in the background, at a cost to their tail latency that a steady state does not have.
func (r *running) finishRehashing(keys uint64) error {
	_, err := load.Run(load.Plan{Addr: r.Addr, Conns: 4, Pipeline: 256, Count: int64(keys/8 + 1), Fill: load.NewCommand(keys, false, "TTL", "KEY")})
	return err
}

// pace measures an open loop on the servers in turns, and reports CPU time and latency.
func (c *config) pace(rs []*running, loop openLoop, section, name string) error {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection in the generator would count as latency
	get := load.NewCommand(1, false, "GET", "KEY")
	if loop.floor {
		floor, err := c.startFloor(load.Plan{Fill: get}, bulkReply(storedValue))
		if err != nil {
			return err
		}
		defer floor.Kill()
		rs = append(slices.Clone(rs), floor)
	}
	c.seed++
	sessions := map[*running]*load.Session{}
	defer func() {
		for _, session := range sessions {
			session.Close()
		}
	}()
	s, cpu := samples{}, map[*running]time.Duration{}
	turns := (loop.length + pacedTurn - 1) / pacedTurn
	requests := render(loop.traffic, int(1.1*pacedRate*(loop.length+turns*loop.leadIn).Seconds()), c.seed)
	debug.FreeOSMemory() // so that the generator's runtime has no work left
	takeTurn := func(r *running) error {
		fill, leadIn := replay(requests), loop.leadIn
		if r.Binary.Name == floorName {
			fill = get
			leadIn = min(leadIn, mixLeadIn)
		}
		if sessions[r] == nil {
			session, err := load.Open(load.Plan{Addr: r.Addr, Conns: c.conns, Pipeline: 1, Rate: pacedRate, Fill: fill})
			if err != nil {
				return err
			}
			sessions[r] = session
		}
		if err := sessions[r].Warm(leadIn); err != nil {
			return err
		}
		before, errBefore := settledCPU(r.PID())
		total, errLoad := sessions[r].Run(loop.length / turns)
		after, errAfter := settledCPU(r.PID())
		cpu[r] += after - before
		s.addLoad(r.Binary.Name, &total, cpu[r])
		return errors.Join(errBefore, errLoad, errAfter)
	}
	for pass := range int(turns) {
		if err := exclusively(rs, c.round+pass*len(rs), takeTurn); err != nil {
			return err
		}
	}
	for _, f := range opsFigures[1:] {
		c.report.add(Row{Section: section, Case: f.name + ", " + name, Unit: f.unit, Values: s[f.name], Less: true, Load: largest(s["load"])})
	}
	return nil
}

// render builds requests in advance, so that the generator does not allocate memory while it measures latency.
func render(traffic load.Filler, n int, seed uint64) [][]byte {
	rng := rand.New(rand.NewPCG(seed, 0))
	requests := make([][]byte, n)
	for i := range requests {
		requests[i] = traffic.Fill(nil, 1, rng)
	}
	return requests
}

func replay(requests [][]byte) load.Filler {
	at := -1
	return load.FillFunc(func(dst []byte, _ *rand.Rand) []byte {
		at = (at + 1) % len(requests)
		return append(dst, requests[at]...)
	})
}

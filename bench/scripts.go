//go:build linux

package main

import (
	"cmp"
	"embed"
	"fmt"
	"strings"
	"time"

	"clusternode/bench/load"
)

// scriptKeys is the number of token buckets that the calls are spread over.
const scriptKeys = 10_000

// typicalRelease converts the length of a measurement into a number of locks to release.
const typicalRelease = 10 * time.Microsecond

// lockRelease deletes a lock if it holds the caller's token.
const lockRelease = `
if redis.call('GET', KEYS[1]) == ARGV[1] then
	return redis.call('DEL', KEYS[1])
end
return 0`

// tokenBucket takes one token from a bucket that holds ARGV[1] and gains ARGV[2] per second.
const tokenBucket = `
local capacity, rate = tonumber(ARGV[1]), tonumber(ARGV[2])
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local state = redis.call('HMGET', KEYS[1], 'tokens', 'updated')
local tokens, updated = tonumber(state[1]) or capacity, tonumber(state[2]) or now
tokens = math.min(capacity, tokens + (now - updated) * rate / 1000)
local allowed = tokens >= 1 and 1 or 0
redis.call('HSET', KEYS[1], 'tokens', tokens - allowed, 'updated', now)
redis.call('PEXPIRE', KEYS[1], 60000)
return allowed`

// interpreterScripts spend their time in the interpreter and its libraries.
//
//go:embed lua
var interpreterScripts embed.FS

// hostKey is the key that lua/host.lua reads.
const hostKey = "bull:queue:id"

// scriptCase is a script that EVALSHA calls with one key.
type scriptCase struct {
	name      string
	body      string
	args      []string
	want      string // the reply to the first call
	pipelines []int
	conns     int // 0: the value of -conns

	// held, if set, is the value that each key needs before its one call. The keys are stored outside the measurement.
	held string
}

var scriptCases = []scriptCase{
	{name: "lock release", body: lockRelease, args: []string{"token"}, held: "token", want: "1", pipelines: []int{16, 1}},
	{name: "token bucket", body: tokenBucket, args: []string{"100", "10"}, want: "1", pipelines: []int{16, 1}},
	interpreterCase("arithmetic", "arith", "338001"),
	interpreterCase("function calls", "calls", "6765"),
	interpreterCase("tables", "tables", "10023313"),
	interpreterCase("strings", "strings", "2250785"),
	interpreterCase("cjson", "cjson", "86900"),
	interpreterCase("redis.call", "host", "50000"),
}

func interpreterCase(name, file, want string) scriptCase {
	body, err := interpreterScripts.ReadFile("lua/" + file + ".lua")
	if err != nil {
		panic(err)
	}
	return scriptCase{name: "Lua " + name, body: string(body), want: want, pipelines: []int{1}, conns: 1}
}

// scripts measures the server's CPU time per script call, and calls per second.
func (c *config) scripts() error {
	rs, err := startAll(c.contenders)
	if err != nil {
		return err
	}
	defer killAll(rs)
	for _, sc := range scriptCases {
		for _, pipeline := range sc.pipelines {
			name := fmt.Sprintf("%s, pipeline %d", sc.name, pipeline)
			if !c.only.MatchString(name) {
				continue
			}
			s, err := c.scriptRound(rs, sc, pipeline)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			c.report.add(Row{Section: "scripts", Case: name + ": server CPU", Unit: "us/call", Values: s["server CPU"], Less: true})
			c.report.add(Row{Section: "scripts", Case: name + ": calls", Unit: "1/s", Values: s["requests/s"], Load: largest(s["load"])})
		}
	}
	return nil
}

func (c *config) scriptRound(rs []*running, sc scriptCase, pipeline int) (samples, error) {
	var call []string
	for _, r := range rs {
		var err error
		if call, err = r.loadScript(sc); err != nil {
			return nil, err
		}
	}
	plan := load.Plan{Conns: cmp.Or(sc.conns, c.conns), Pipeline: pipeline}
	if sc.held == "" {
		plan.Fill = load.NewCommand(scriptKeys, false, call...)
		return c.alternate(sidesOf(rs, plan), c.each/4, 0)
	}
	// Each call deletes a key, so the load is a fixed number of calls in one turn.
	plan.Count = roundUp(int64(c.each/2/typicalRelease)+1, int64(pipeline))
	s := samples{}
	for _, r := range balanced(rs, c.round) {
		plan.Addr, plan.Fill = r.Addr, load.NewCommand(uint64(plan.Count), true, call...)
		if err := r.fillWith(uint64(plan.Count), sc.held, "EX", "3600"); err != nil {
			return nil, err
		}
		if err := measure(s, r, plan); err != nil {
			return nil, err
		}
		if err := r.expectReply("0", "DBSIZE"); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// loadScript empties the server, loads the script and checks its reply. It returns the command that calls the script on "KEY".
func (r *running) loadScript(sc scriptCase) ([]string, error) {
	if _, err := r.do("FLUSHALL", "SYNC"); err != nil {
		return nil, err
	}
	sha, err := r.do("SCRIPT", "LOAD", sc.body)
	if err != nil {
		return nil, err
	}
	if strings.Contains(sc.body, hostKey) {
		if _, err := r.do("SET", hostKey, "12345"); err != nil {
			return nil, err
		}
	}
	if sc.held != "" {
		if _, err := r.do("SET", "KEY", sc.held); err != nil {
			return nil, err
		}
	}
	call := append([]string{"EVALSHA", sha.Str, "1", "KEY"}, sc.args...)
	return call, r.expectReply(sc.want, call...)
}

func (r *running) expectReply(want string, args ...string) error {
	v, err := r.do(args...)
	if err == nil && v.Str != want {
		err = fmt.Errorf("%s: %q returned %q, want %q", r.Binary.Name, args, v.Str, want)
	}
	return err
}

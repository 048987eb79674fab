package chaos

import (
	"fmt"
	"strconv"
	"time"
)

const (
	maxMemory  = 12 << 20
	fillerSize = 128 << 10
)

// evictionArgs configure the shard that evicts. Only keys with a TTL may go, so the other checks hold there too.
var evictionArgs = []string{"--maxmemory", strconv.Itoa(maxMemory), "--maxmemory-policy", "volatile-random", "--repl-backlog-size", "1mb"}

// evicts reports whether the shard runs with evictionArgs.
func (s *Shard) evicts() bool { return s.c.Eviction && s.index == 0 }

// fillMemory brings the shard to maxmemory, so that even a short load evicts.
func (s *Shard) fillMemory() {
	var commands [][]string
	for i := range maxMemory / fillerSize {
		commands = append(commands, filler(s.key(fmt.Sprintf("filler:%d", i)))...)
	}
	s.query(commands...)
}

// filler creates an evictable key that takes much memory and costs little to replicate.
func filler(key string) [][]string {
	return [][]string{{"MULTI"}, {"SETRANGE", key, strconv.Itoa(fillerSize), "x"}, {"EXPIRE", key, "3600"}, {"EXEC"}}
}

// expiring writes keys and hash fields with short and long TTLs, each once.
type expiring struct {
	shard   *Shard
	hash    string
	entries []ttlEntry
}

// ttlEntry is one such write.
type ttlEntry struct {
	key, field   string // field is "" for a string key
	number, size int    // of the payload
	deadline     int64  // unix ms
	evictable    bool
	fate         fate
}

// ttlReading is what the primary said about an entry between two unix times in ms.
type ttlReading struct {
	from, to int64
	value    string // read first
	deadline int64  // as PEXPIRETIME reports it
}

// ttlMissing is the reply of PEXPIRETIME for a key that does not exist.
const ttlMissing = -2

func newExpiring(s *Shard) *expiring { return &expiring{shard: s, hash: s.key("fields")} }

func (x *expiring) run(ended <-chan struct{}) {
	s := x.shard
	c := s.newClient()
	defer c.giveUp()
	ttls := []time.Duration{50 * time.Millisecond, time.Hour, 400 * time.Millisecond, time.Hour}
	for n := 0; !over(ended); n++ {
		e := ttlEntry{number: n, size: 16 << (n % 7), deadline: time.Now().Add(ttls[n%len(ttls)]).UnixMilli()}
		at := strconv.FormatInt(e.deadline, 10)
		if n%3 == 2 && s.c.Server.Name == ours { // Redis 7 has no HSETEX
			e.key, e.field = x.hash, strconv.Itoa(n)
			_, e.fate = c.write("HSETEX", e.key, "PXAT", at, "FIELDS", "1", e.field, payload(n, e.size))
		} else {
			e.key, e.evictable = s.key(fmt.Sprintf("ttl:%d", n)), s.evicts()
			_, e.fate = c.write("SET", e.key, payload(n, e.size), "PXAT", at)
		}
		x.entries = append(x.entries, e)
		if s.evicts() {
			c.do(filler(s.key(fmt.Sprintf("pressure:%d", n)))...)
		}
		rest(15*time.Millisecond, ended)
	}
}

func (x *expiring) check(r *Report) {
	var commands [][]string
	for _, e := range x.entries {
		if e.field == "" {
			commands = append(commands, []string{"GET", e.key}, []string{"PEXPIRETIME", e.key})
		} else {
			commands = append(commands, []string{"HGET", e.key, e.field}, []string{"HPEXPIRETIME", e.key, "FIELDS", "1", e.field})
		}
	}
	const clockSlack = 100 // ms; servers cache the time
	got := ttlReading{from: time.Now().UnixMilli() - clockSlack}
	replies := x.shard.query(commands...)
	got.to = time.Now().UnixMilli() + clockSlack
	for i, e := range x.entries {
		at := replies[2*i+1]
		if e.field != "" {
			at = at.Elems[0]
		}
		deadline, err := strconv.ParseInt(at.Str, 10, 64)
		x.shard.c.must(err)
		got.value, got.deadline = replies[2*i].Str, deadline
		switch problem := judgeTTL(e, got); {
		case problem != "":
			r.Violations = append(r.Violations, fmt.Sprintf("[%s %s: %s]", e.key, e.field, problem))
		case e.fate != confirmed || got.deadline != ttlMissing:
		case e.deadline <= got.to:
			r.Expired++
		default:
			r.Evicted++
		}
	}
	x.shard.query([]string{"DEL", x.hash})
}

// judgeTTL says what is wrong with an entry, "" if nothing is.
func judgeTTL(e ttlEntry, got ttlReading) string {
	switch {
	case got.deadline == ttlMissing:
		if e.fate == confirmed && e.deadline > got.to && !e.evictable {
			return "lost before its TTL ended"
		}
	case e.fate == rejected:
		return "exists although the write was refused"
	case got.deadline != e.deadline:
		return fmt.Sprintf("expires at %d instead of %d", got.deadline, e.deadline)
	case e.deadline < got.from:
		return "outlived its TTL"
	case got.value != payload(e.number, e.size):
		return "corrupt value"
	}
	return ""
}

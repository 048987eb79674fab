package hotkeys

import (
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/osproc"
	"clusternode/resp"
	"clusternode/slots"
)

// session is one measurement, from HOTKEYS START to RESET or the next START.
type session struct {
	options
	seed  maphash.Seed
	began instant
	timer *time.Timer // ends it after options.duration; nil: there is none

	ended                  atomic.Pointer[instant] // nil while it runs
	all, selected, sampled usage                   // each is a part of the one before
	overhead               atomic.Int64            // ns spent on the rankings

	mu           sync.Mutex
	byCPU, byNet *ranking // guarded by mu
}

// usage is the sum over some commands.
type usage struct{ nanos, bytes atomic.Int64 }

func (u *usage) add(nanos, bytes int64) {
	u.nanos.Add(nanos)
	u.bytes.Add(bytes)
}

func (u *usage) micros() int64 { return u.nanos.Load() / int64(time.Microsecond) }

// instant is a time, and the CPU seconds that the process had used by then.
type instant struct {
	at        time.Time
	sys, user float64
}

func now() *instant {
	sys, user, _, _ := osproc.CPUTimes()
	return &instant{time.Now(), sys, user}
}

func newSession(o options) *session {
	s := &session{options: o, seed: maphash.MakeSeed(), began: *now(), byCPU: newRanking(), byNet: newRanking()}
	if o.duration > 0 {
		s.timer = time.AfterFunc(o.duration, func() { s.end() })
	}
	return s
}

func (s *session) running() bool { return s != nil && s.ended.Load() == nil }

// end reports whether the session was still running.
func (s *session) end() bool { return s.ended.CompareAndSwap(nil, now()) }

// record divides the cost of a command evenly among its keys.
func (s *session) record(keys []core.Key, nanos, bytes int64) {
	if len(keys) == 0 {
		s.all.nanos.Add(nanos)
		return
	}
	s.all.add(nanos, bytes)
	if s.slots != nil && !s.slots.Has(keys[0].Slot) {
		return
	}
	s.selected.add(nanos, bytes)
	if s.ratio > 1 && rand.Int64N(s.ratio) != 0 {
		return
	}
	s.sampled.add(nanos, bytes)
	began, n := time.Now(), int64(len(keys))
	s.mu.Lock()
	for i := range keys {
		key := keys[i].Bytes
		hash := maphash.Bytes(s.seed, key)
		if s.cpu {
			s.byCPU.add(hash, key, nanos/n)
		}
		if s.net {
			s.byNet.add(hash, key, bytes/n)
		}
	}
	s.mu.Unlock()
	s.overhead.Add(int64(time.Since(began)))
}

// reply writes the reply of HOTKEYS GET. served are the node's slots.
func (s *session) reply(w *resp.Writer, served *slots.Set) {
	end, active := s.ended.Load(), int64(0)
	if end == nil {
		end, active = now(), 1
	}
	body, fields := resp.Writer{Proto: w.Proto}, 0
	field := func(name string) { body.BulkString(name); fields++ }
	number := func(shown bool, name string, n int64) {
		if shown {
			field(name)
			body.Int(n)
		}
	}
	top := func(shown bool, name string, r *ranking, unit int64) {
		if !shown {
			return
		}
		s.mu.Lock()
		list := r.top(s.count)
		s.mu.Unlock()
		field(name)
		body.Array(2 * len(list))
		for _, e := range list {
			body.BulkString(e.key)
			body.Int(e.weight / unit)
		}
	}
	selects := s.slots != nil
	if selects {
		served = s.slots
	}
	number(true, "tracking-active", active)
	number(true, "sample-ratio", s.ratio)
	field("selected-slots")
	writeRanges(&body, served)
	number(selects && s.ratio > 1, "sampled-commands-selected-slots-us", s.sampled.micros())
	number(selects, "all-commands-selected-slots-us", s.selected.micros())
	number(true, "all-commands-all-slots-us", s.all.micros())
	number(selects && s.ratio > 1, "net-bytes-sampled-commands-selected-slots", s.sampled.bytes.Load())
	number(selects, "net-bytes-all-commands-selected-slots", s.selected.bytes.Load())
	number(true, "net-bytes-all-commands-all-slots", s.all.bytes.Load())
	number(true, "collection-start-time-unix-ms", s.began.at.UnixMilli())
	number(true, "collection-duration-ms", end.at.Sub(s.began.at).Milliseconds())
	number(s.cpu, "total-cpu-time-user-ms", int64(1000*(end.user-s.began.user)))
	number(s.cpu, "total-cpu-time-sys-ms", int64(1000*(end.sys-s.began.sys)))
	number(s.net, "total-net-bytes", s.sampled.bytes.Load())
	top(s.cpu, "by-cpu-time-us", s.byCPU, int64(time.Microsecond))
	top(s.net, "by-net-bytes", s.byNet, 1)
	w.Array(1)
	w.Map(fields)
	w.Raw(body.Buf)
}

func writeRanges(w *resp.Writer, set *slots.Set) {
	ranges := slices.Collect(set.Ranges())
	w.Array(len(ranges))
	for _, r := range ranges {
		if r.Len() == 1 {
			w.Array(1)
		} else {
			w.Array(2)
			w.Int(int64(r.First))
		}
		w.Int(int64(r.Last))
	}
}

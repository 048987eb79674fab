package monitor

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/overview"
	"clusternode/slots"
)

// slotsEvery is the pause between two polls of CLUSTER SLOT-STATS, whose replies have up to 200,000 elements in all.
const slotsEvery = 9 * time.Second

// slotReading is a CLUSTER SLOT-STATS reply.
type slotReading struct {
	at     time.Time
	usage  bool // the node has cluster-slot-stats-enabled
	counts bool // it tells the calls of slots
	keys   int64
	stats  []slotStat // by ascending slot
}

type slotStat struct {
	slot                              slots.Slot
	keys, memory, microseconds, calls int64
}

var errSlotStats = errors.New("malformed reply to CLUSTER SLOT-STATS")

// readSlotStats reads a reply that is not an error. resp.ReadValue would allocate several times for each element.
func readSlotStats(in *bufio.Reader) (r *slotReading, err error) {
	number := func(kind byte, limit int64) int64 {
		var e client.Element
		if err == nil {
			e, err = client.ReadElement(in)
		}
		if e.Type != kind || e.N < 0 || e.N > limit {
			err = cmp.Or(err, errSlotStats)
			return 0
		}
		return e.N
	}
	var name bytes.Buffer
	r = &slotReading{at: time.Now(), stats: make([]slotStat, number('*', slots.Count))}
	for i := range r.stats {
		s := &r.stats[i]
		number('*', 2)
		s.slot = slots.Slot(number(':', slots.Count-1))
		for range number('*', 1000) / 2 {
			if n := number('$', 1000); err == nil {
				name.Reset()
				err = client.ReadBulk(in, &name, n)
			}
			var ignored int64
			field := &ignored
			switch name.String() {
			case "key-count":
				field = &s.keys
			case "memory-bytes":
				field, r.usage = &s.memory, true
			case "cpu-usec":
				field = &s.microseconds
			case "calls":
				field, r.counts = &s.calls, true
			}
			*field = number(':', math.MaxInt64/slots.Count)
		}
		r.keys += s.keys
	}
	return r, err
}

// slotReadings are the two latest readings of a node. Load is their difference.
type slotReadings struct{ last, before *slotReading }

func (s *slotReadings) due(now time.Time) bool {
	return s.before == nil || now.Sub(s.last.at) >= slotsEvery
}

func (s *slotReadings) add(r *slotReading) {
	if r == nil {
		return
	}
	if s.last, s.before = r, s.last; s.before != nil && r.at.Sub(s.before.at) > time.Minute {
		s.before = nil // nobody has looked in between
	}
}

// load is a slot's microseconds per second, or -1.
func (s *slotReadings) load(now slotStat) float64 {
	if s.before == nil || !s.before.usage || !s.last.at.After(s.before.at) {
		return -1
	}
	was, had := s.earlier(now.slot)
	if !had || now.microseconds < was.microseconds {
		return -1
	}
	return hundredths(float64(now.microseconds-was.microseconds) / s.last.at.Sub(s.before.at).Seconds())
}

func (s *slotReadings) earlier(slot slots.Slot) (slotStat, bool) {
	at, had := slices.BinarySearchFunc(s.before.stats, slot, func(o slotStat, slot slots.Slot) int { return cmp.Compare(o.slot, slot) })
	if !had {
		return slotStat{}, false
	}
	return s.before.stats[at], true
}

// callShares returns each slot's part of the commands between the two readings, or nil if that is unknown.
func (s *slotReadings) callShares() []float64 {
	if s.before == nil || !s.before.counts || !s.last.counts {
		return nil
	}
	shares, total := make([]float64, len(s.last.stats)), 0.0
	for i, now := range s.last.stats {
		if was, had := s.earlier(now.slot); had && now.calls > was.calls {
			shares[i] = float64(now.calls - was.calls)
			total += shares[i]
		}
	}
	for i := range shares {
		shares[i] /= max(total, 1)
	}
	return shares
}

// hundredths rounds a value, to keep the JSON short.
func hundredths(v float64) float64 { return math.Round(100*v) / 100 }

// slotValues combines the readings of the primaries that reply.
func (m *dashboard) slotValues(now time.Time) []overview.SlotValues {
	var out []overview.SlotValues
	for _, metric := range []overview.SlotMetric{overview.SlotKeys, overview.SlotMemory, overview.SlotLoad} {
		out = append(out, overview.SlotValues{Time: now.UnixMilli(), Metric: metric, Values: slices.Repeat([]float64{-1}, slots.Count)})
	}
	keys, memory, load := &out[0], &out[1], &out[2]
	for _, p := range m.all() {
		r := p.slots.last
		if !m.current(p, now) || r == nil || p.last.own.Replica() {
			continue
		}
		dataset := float64(client.InfoNumber(p.last.info, "used_memory_dataset"))
		shares := p.slots.callShares()
		for i, s := range r.stats {
			slot := s.slot
			if !p.last.own.Slots.Has(slot) {
				continue
			}
			switch keys.Values[slot] = float64(s.keys); {
			case r.usage:
				memory.Values[slot], load.Values[slot] = float64(s.memory), p.slots.load(s)
			case p.last.info != "":
				memory.Values[slot] = math.Round(dataset * float64(s.keys) / float64(max(r.keys, 1)))
				if shares != nil { // the number of keys says nothing about the load
					load.Values[slot] = hundredths(shares[i] * p.rates.perSecond.microseconds)
				}
				memory.Estimated, load.Estimated = true, true
			}
		}
	}
	return out
}

package cli

import (
	"slices"
	"time"

	"clusternode/internal/overview"
	"clusternode/resp"
	"clusternode/slots"
)

// slotsEvery is the pause between two polls of CLUSTER SLOT-STATS, whose replies have up to 200,000 elements in all.
const slotsEvery = 5 * time.Second

// slotReading is a CLUSTER SLOT-STATS reply.
type slotReading struct {
	at    time.Time
	usage bool // the node has cluster-slot-stats-enabled
	keys  int64
	stats map[slots.Slot]slotStat
}

type slotStat struct{ keys, memory, microseconds int64 }

func parseSlotStats(reply resp.Value, at time.Time) *slotReading {
	r := &slotReading{at: at, stats: make(map[slots.Slot]slotStat, min(len(reply.Elems), slots.Count))}
	for _, entry := range reply.Elems {
		if len(entry.Elems) < 2 {
			continue
		}
		slot, valid := slots.ParseSlot([]byte(entry.Elems[0].Str))
		if !valid {
			continue
		}
		var s slotStat
		for f := entry.Elems[1].Elems; len(f) >= 2; f = f[2:] {
			switch value := max(integerOf(f[1]), 0); f[0].Str {
			case measures["keys"]:
				s.keys = value
			case measures["memory"]:
				s.memory, r.usage = value, true
			case measures["load"]:
				s.microseconds = value
			}
		}
		r.stats[slot], r.keys = s, r.keys+s.keys
	}
	return r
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
func (s *slotReadings) load(slot slots.Slot) float64 {
	if s.before == nil || !s.before.usage || !s.last.at.After(s.before.at) {
		return -1
	}
	was, had := s.before.stats[slot]
	if grown := s.last.stats[slot].microseconds - was.microseconds; had && grown >= 0 {
		return float64(grown) / s.last.at.Sub(s.before.at).Seconds()
	}
	return -1
}

// slotValues combines the readings of the primaries that reply.
func (m *monitor) slotValues(now time.Time) []overview.SlotValues {
	var out []overview.SlotValues
	for _, metric := range []overview.SlotMetric{overview.SlotKeys, overview.SlotMemory, overview.SlotLoad} {
		out = append(out, overview.SlotValues{Time: now.UnixMilli(), Metric: metric, Values: slices.Repeat([]float64{-1}, slots.Count)})
	}
	keys, memory, load := &out[0], &out[1], &out[2]
	for _, p := range m.all() {
		r := p.slots.last
		if !m.current(p, now) || r == nil || p.last.own.replica() {
			continue
		}
		dataset := float64(InfoNumber(p.last.info, "used_memory_dataset"))
		for slot, s := range r.stats {
			if !p.last.own.Slots.Has(slot) {
				continue
			}
			switch keys.Values[slot] = float64(s.keys); {
			case r.usage:
				memory.Values[slot], load.Values[slot] = float64(s.memory), p.slots.load(slot)
			case p.last.info != "":
				share := float64(s.keys) / float64(max(r.keys, 1))
				memory.Values[slot], load.Values[slot] = share*dataset, share*p.rates.perSecond.microseconds
				memory.Estimated, load.Estimated = true, true
			}
		}
	}
	return out
}

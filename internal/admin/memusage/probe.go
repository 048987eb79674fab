package memusage

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// This file reads nodes without CLUSTER KEYSAMPLE. None of its commands changes the LRU or LFU data of a key.

const (
	// scanFactor says when a scan is affordable: the keys are at most so many times the size of a sample.
	scanFactor = 3
	// probeBatch is the number of keys in one pipeline. Redis serves no other client meanwhile.
	probeBatch = 128
	// maxNameBytes is as much of a name as CLUSTER KEYSAMPLE replies.
	maxNameBytes = 256

	// All keys are read from the heavySlots slots with the most memory, unless a slot has more than heavySlotKeys.
	heavySlots    = 16
	heavySlotKeys = 2000

	// outlierShare is the largest share of a node's data that one sampled key may stand for. One key that large says
	// nothing about how many more there are, and would distort all estimates.
	outlierShare = 0.02
)

// scanAll measures every key of the selected database.
func (s *survey) scanAll(db int, keys int64) error {
	seen := map[string]bool{}
	for cursor := "0"; ; {
		reply, err := s.node.Conn.Do("SCAN", cursor, "COUNT", fmt.Sprint(probeBatch))
		if err != nil {
			return err
		}
		if len(reply.Elems) != 2 {
			return &client.ReplyError{Addr: s.node.Addr, Text: "the reply to SCAN is invalid"}
		}
		found, err := s.probe(db, reply.Elems[1].Elems, seen)
		if err != nil {
			return err
		}
		s.addProbed(found)
		cursor = reply.Elems[0].Str
		if cursor == "0" {
			return nil
		}
		if int64(len(seen)) > 2*keys+clusterSample {
			return fmt.Errorf("%s: database %d grows faster than it can be scanned; run the command again", s.node.Addr, db)
		}
	}
}

// sampleRandomly estimates the selected database from about quota random keys, and from the keys of its largest slots.
func (s *survey) sampleRandomly(db int, keys, quota int64) error {
	s.estimated = true
	seen := map[string]bool{}
	heavy, err := s.probeHeavySlots(db, seen)
	if err != nil {
		return err
	}
	s.addProbed(heavy)
	var drawn []sample
	draw := slices.Repeat([][]string{{"RANDOMKEY"}}, probeBatch)
	for range (quota + probeBatch - 1) / probeBatch {
		names, err := s.node.Conn.All(draw...)
		if err != nil {
			return err
		}
		found, err := s.probe(db, names, seen)
		if err != nil {
			return err
		}
		drawn = append(drawn, found...)
	}
	weight := max(float64(keys-int64(len(heavy)))/float64(max(len(drawn), 1)), 1)
	most := outlierShare * float64(client.InfoNumber(s.info, "used_memory"))
	// In a small sample, ordinary keys stand for a large share too.
	most *= max(1, leastNodeSample/float64(quota))
	for i, key := range drawn {
		if weight*float64(key.bytes) <= most {
			drawn[i].standsFor = amount{weight, weight * float64(key.bytes)}
		}
	}
	s.addProbed(drawn)
	return nil
}

// probeHeavySlots finds large keys that a random sample would miss. It needs the memory-bytes of CLUSTER SLOT-STATS.
func (s *survey) probeHeavySlots(db int, seen map[string]bool) (keys []sample, err error) {
	stats, err := s.node.Conn.Do("CLUSTER", "SLOT-STATS", "ORDERBY", "memory-bytes", "LIMIT", fmt.Sprint(heavySlots))
	if err != nil && client.ErrorReply(err) == "" {
		return nil, err
	}
	for _, slot := range stats.Elems {
		if len(slot.Elems) != 2 || client.IntegerOf(client.Field(slot.Elems[1], "key-count")) > heavySlotKeys {
			continue
		}
		names, err := s.node.Conn.Do("CLUSTER", "GETKEYSINSLOT", slot.Elems[0].Str, fmt.Sprint(heavySlotKeys))
		if err != nil {
			return nil, err
		}
		found, err := s.probe(db, names.Elems, seen)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	return keys, nil
}

// probe measures the keys that are not in seen, and adds them to it. It leaves out those that were deleted, and counts
// those that the node redirects as skipped.
func (s *survey) probe(db int, names []resp.Value, seen map[string]bool) ([]sample, error) {
	var unseen []string
	for _, name := range names {
		if !name.Null && !seen[name.Str] {
			seen[name.Str] = true
			unseen = append(unseen, name.Str)
		}
	}
	keys, redirected, err := s.probeNames(db, unseen, false)
	if err != nil {
		return nil, err
	}
	// The keys that have arrived in an importing slot get MOVED without ASKING.
	imported, redirected, err := s.probeNames(db, redirected, true)
	s.skipped += len(redirected)
	return append(keys, imported...), err
}

// probeNames measures keys, and returns the names of those that got MOVED or ASK.
func (s *survey) probeNames(db int, names []string, asking bool) (keys []sample, redirected []string, err error) {
	const perKey = 3
	for batch := range slices.Chunk(names, probeBatch) {
		var commands [][]string
		for _, name := range batch {
			commands = append(commands, []string{"MEMORY", "USAGE", name}, []string{"TYPE", name}, []string{"PTTL", name})
		}
		replies, err := s.exchange(commands, asking)
		if err != nil {
			return nil, nil, err
		}
		for i, name := range batch {
			own := replies[i*perKey : (i+1)*perKey]
			failed := slices.IndexFunc(own, func(reply resp.Value) bool { return reply.IsError() })
			switch {
			case failed < 0:
				if key, exists := parseProbe(db, name, own); exists {
					keys = append(keys, key)
				}
			case strings.HasPrefix(own[failed].Str, "MOVED ") || strings.HasPrefix(own[failed].Str, "ASK "):
				redirected = append(redirected, name)
			default:
				return nil, nil, s.node.Conn.Refused(own[failed].Str)
			}
		}
	}
	return keys, redirected, nil
}

// exchange returns one reply for each command. If asking is set, it sends ASKING before each.
func (s *survey) exchange(commands [][]string, asking bool) ([]resp.Value, error) {
	if !asking {
		return s.node.Conn.Exchange(client.Timeout, commands)
	}
	var pairs [][]string
	for _, args := range commands {
		pairs = append(pairs, []string{"ASKING"}, args)
	}
	all, err := s.node.Conn.Exchange(client.Timeout, pairs)
	var replies []resp.Value
	for pair := range slices.Chunk(all, 2) {
		replies = append(replies, pair[1]) // If ASKING was refused, the command is redirected again.
	}
	return replies, err
}

// parseProbe reads the replies to MEMORY USAGE, TYPE and PTTL.
func parseProbe(db int, name string, replies []resp.Value) (key sample, exists bool) {
	const missing = -2
	bytes, ttl := client.IntegerOf(replies[0]), client.IntegerOf(replies[2])
	key = sample{
		class: class{db, replies[1].Str, ttl >= 0}, name: name[:min(len(name), maxNameBytes)], shortened: len(name) > maxNameBytes,
		bytes: bytes, standsFor: amount{1, float64(bytes)},
	}
	return key, bytes > 0 && ttl != missing && key.typ != "none"
}

func (s *survey) addProbed(keys []sample) {
	for _, key := range keys {
		s.totals[key.class] = s.totals[key.class].plus(key.standsFor)
		s.noteSize(key)
	}
	s.samples = append(s.samples, keys...)
}

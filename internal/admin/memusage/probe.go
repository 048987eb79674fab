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

// probe measures the keys that are not in seen, and adds them to it. It leaves out those that were deleted or migrated.
func (s *survey) probe(db int, names []resp.Value, seen map[string]bool) (keys []sample, err error) {
	const perKey = 3
	var commands [][]string
	for _, name := range names {
		if !name.Null && !seen[name.Str] {
			seen[name.Str] = true
			commands = append(commands, []string{"MEMORY", "USAGE", name.Str}, []string{"TYPE", name.Str}, []string{"PTTL", name.Str})
		}
	}
	for batch := range slices.Chunk(commands, perKey*probeBatch) {
		replies, err := s.node.Conn.Exchange(client.Timeout, batch)
		if err != nil {
			return nil, err
		}
		for i := 0; i < len(batch); i += perKey {
			key, exists, err := s.parseProbe(db, batch[i][2], replies[i:i+perKey])
			if err != nil {
				return nil, err
			}
			if exists {
				keys = append(keys, key)
			}
		}
	}
	return keys, nil
}

// parseProbe reads the replies to MEMORY USAGE, TYPE and PTTL.
func (s *survey) parseProbe(db int, name string, replies []resp.Value) (key sample, exists bool, err error) {
	for _, reply := range replies {
		switch {
		case !reply.IsError():
		case strings.HasPrefix(reply.Str, "MOVED ") || strings.HasPrefix(reply.Str, "ASK "):
			return sample{}, false, nil
		default:
			return sample{}, false, s.node.Conn.Refused(reply.Str)
		}
	}
	const missing = -2
	bytes, ttl := client.IntegerOf(replies[0]), client.IntegerOf(replies[2])
	key = sample{
		class: class{db, replies[1].Str, ttl >= 0}, name: name[:min(len(name), maxNameBytes)], shortened: len(name) > maxNameBytes,
		bytes: bytes, standsFor: amount{1, float64(bytes)},
	}
	return key, bytes > 0 && ttl != missing && key.typ != "none", nil
}

func (s *survey) addProbed(keys []sample) {
	for _, key := range keys {
		s.totals[key.class] = s.totals[key.class].plus(key.standsFor)
		s.noteSize(key)
	}
	s.samples = append(s.samples, keys...)
}

package memusage

import (
	"fmt"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// lastCursor is beyond all slots, so CLUSTER KEYSAMPLE visits no key with it.
const lastCursor = "9223372036854775807"

// walk iterates over the selected database with CLUSTER KEYSAMPLE.
func (s *survey) walk(db int, bytesPerSample, keysPerSample int64) error {
	first := len(s.samples)
	for cursor := int64(0); ; {
		reply, err := s.node.Conn.Do("CLUSTER", "KEYSAMPLE", fmt.Sprint(cursor), "BYTES", fmt.Sprint(bytesPerSample), "KEYS", fmt.Sprint(keysPerSample),
			"LARGEST", fmt.Sprint(s.maxLargest), "ABOVE", fmt.Sprint(s.largestAbove()))
		if err != nil {
			return err
		}
		next, ok := s.addStep(db, reply)
		if !ok || next != 0 && next <= cursor {
			return &client.ReplyError{Addr: s.node.Addr, Text: "the reply to CLUSTER KEYSAMPLE is invalid"}
		}
		if next == 0 {
			calibrate(s.samples[first:], s.totals)
			return nil
		}
		cursor = next
	}
}

// addStep adds a reply to CLUSTER KEYSAMPLE, and returns its cursor.
func (s *survey) addStep(db int, reply resp.Value) (cursor int64, ok bool) {
	for _, row := range client.Field(reply, "totals").Elems {
		if len(row.Elems) < 4 {
			return 0, false
		}
		of := parseClass(db, row)
		s.totals[of] = s.totals[of].plus(amount{float64(client.IntegerOf(row.Elems[3])), float64(client.IntegerOf(row.Elems[2]))})
	}
	for _, row := range client.Field(reply, "sample").Elems {
		key, ok := parseSample(db, row)
		if !ok {
			return 0, false
		}
		s.samples = append(s.samples, key)
	}
	for _, row := range client.Field(reply, "largest").Elems {
		key, ok := parseSample(db, row)
		if !ok {
			return 0, false
		}
		s.noteSize(key)
	}
	cursor, err := strconv.ParseInt(client.FieldOf(reply, "cursor"), 10, 64)
	return cursor, err == nil
}

func parseClass(db int, row resp.Value) class {
	return class{db, row.Elems[0].Str, row.Elems[1].Str == "1"}
}

func parseSample(db int, row resp.Value) (key sample, ok bool) {
	if len(row.Elems) < 6 {
		return sample{}, false
	}
	key = sample{class: parseClass(db, row), bytes: client.IntegerOf(row.Elems[2]), name: row.Elems[3].Str}
	key.shortened = client.IntegerOf(row.Elems[4]) > int64(len(key.name))
	chance, err := strconv.ParseFloat(row.Elems[5].Str, 64)
	key.standsFor = amount{1 / chance, float64(key.bytes) / chance}
	return key, err == nil && chance > 0 && chance <= 1 && key.bytes > 0
}

// calibrate scales the samples of each class so that they add up to its measured total. A key that was certain to be
// sampled keeps standing only for itself.
func calibrate(samples []sample, totals map[class]amount) {
	certain, drawn := map[class]amount{}, map[class]amount{}
	for _, key := range samples {
		if key.standsFor.keys == 1 {
			certain[key.class] = certain[key.class].plus(key.standsFor)
		} else {
			drawn[key.class] = drawn[key.class].plus(key.standsFor)
		}
	}
	for i := range samples {
		key := &samples[i]
		if key.standsFor.keys != 1 {
			key.standsFor.keys *= (totals[key.class].keys - certain[key.class].keys) / drawn[key.class].keys
			key.standsFor.bytes *= (totals[key.class].bytes - certain[key.class].bytes) / drawn[key.class].bytes
		}
	}
}

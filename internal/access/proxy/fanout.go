package proxy

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// A command for all primaries is valid only if they served every slot exactly once while they executed it. Each says
// what it serves before and after the command, so this does not depend on the proxy's view being current.

var allSlots = slots.Weight(slots.Range{First: 0, Last: slots.Count - 1})

var errNotAllShards = &unusableError{reply: "CLUSTERDOWN Not all shards are available"}

// fanOut makes one attempt on all primaries. It allows another only if the command has not run, or can run twice.
func (s *session) fanOut(c call) error {
	once := c.spec.Is(core.Write) || c.spec.Name == "kill"
	// SCRIPT FLUSH can run twice, but should delete nothing if it is going to fail.
	backends, err := s.connectAll(once || c.spec.Name == "flush")
	if err != nil {
		return err
	}
	replies, err := s.askAll(backends, c.raw, c.spec.Is(core.Write))
	switch {
	case err != nil:
		return err
	case replies == nil && once:
		return s.fail("TRYAGAIN Slots have moved during " + strings.ToUpper(c.spec.FullName()) + ", so only some shards may have executed it")
	case replies == nil:
		return errNotAllShards
	}
	s.retryUntil = time.Time{}
	s.merge(c, replies)
	return nil
}

// connectAll returns the backends of all primaries. With check, they must say that they serve all slots.
func (s *session) connectAll(check bool) (backends []*backend, err error) {
	sum := uint64(0)
	for _, node := range s.routes.survey().primaries {
		b, err := s.connect(node)
		var m mark
		if err == nil && check {
			m, err = s.control(b, controlSlots)
		}
		if err != nil {
			return nil, err
		}
		backends, sum = append(backends, b), sum+m.number
	}
	if check && sum != allSlots {
		return nil, errNotAllShards
	}
	return backends, nil
}

// askAll returns the replies of the backends, or nil if they do not cover each slot once.
func (s *session) askAll(backends []*backend, raw []byte, writes bool) (replies [][]byte, err error) {
	raw = slices.Concat(controlSlots, raw, controlSlots)
	for _, b := range backends {
		b.tracing.writing = writes
		if err := s.sendAlone(b, false, raw); err != nil {
			return nil, err
		}
	}
	valid, sum := true, uint64(0)
	s.captured = 0
	for _, b := range backends {
		var reply []byte
		var after mark
		var refused bool
		before, err := s.untilMark(b)
		if err == nil {
			_, refused, err = s.receive(b, &reply)
		}
		if err == nil {
			after, err = s.untilMark(b)
		}
		if writes && !refused {
			s.writes.noteForAllSlots(b)
		}
		if err == nil {
			err = s.writes.trace(b)
		}
		if err == nil {
			err = s.resume(b)
		}
		if err != nil {
			return nil, err
		}
		replies, valid, sum = append(replies, reply), valid && !refused && before.number == after.number, sum+after.number
	}
	if !valid || sum != allSlots {
		return nil, nil
	}
	return replies, nil
}

// merge makes one reply of those of all primaries.
func (s *session) merge(c call, replies [][]byte) {
	failed := func(reply []byte) bool { return errorText(reply) != "" }
	if c.spec.Name == "kill" { // it is enough that one node had a script
		busy := slices.IndexFunc(replies, func(reply []byte) bool { return !strings.HasPrefix(errorText(reply), "NOTBUSY") })
		s.w.Raw(replies[max(busy, 0)])
		return
	}
	if at := slices.IndexFunc(replies, failed); at >= 0 {
		s.w.Raw(replies[at])
		return
	}
	total := int64(0)
	for _, reply := range replies {
		n, _ := cutHeader(reply)
		total += n
	}
	switch c.spec.Name {
	case "dbsize", "len": // of SLOWLOG
		s.w.Int(total)
	case "info":
		mergeInfo(s.w, replies)
	case "stats": // of MEMORY
		sumFields(s.w, replies)
	case "get": // of SLOWLOG
		mergeSlowlogs(s.w, c.args, replies)
	case "histogram": // of LATENCY
		mergeHistograms(s.w, replies)
	case "keys":
		s.w.Array(int(total))
		for _, reply := range replies {
			_, keys := cutHeader(reply)
			s.w.Raw(keys)
		}
	case "randomkey":
		null := func(reply []byte) bool { return reply[0] == '_' || bytes.HasPrefix(reply, []byte("$-1")) }
		if keys := slices.DeleteFunc(slices.Clone(replies), null); len(keys) > 0 {
			replies = keys
		}
		s.w.Raw(replies[rand.N(len(replies))])
	case "exists": // of SCRIPT: on all nodes
		all := elementsOf(replies[0])
		for _, reply := range replies[1:] {
			for i, known := range elementsOf(reply) {
				if n, _ := cutHeader(known); n == 0 && i < len(all) {
					all[i] = known
				}
			}
		}
		s.w.Array(len(all))
		s.w.Raw(bytes.Join(all, nil))
	default:
		s.w.Raw(replies[0])
	}
}

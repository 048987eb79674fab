package proxy

import (
	"slices"
	"time"

	"clusternode/resp"
)

var errSubscribersMove = &unusableError{reply: "TRYAGAIN Subscribers are moving to the new owner of a slot, so they cannot be counted now"}

// querySubscribers makes one attempt at PUBSUB. The answers count only if no subscription has moved meanwhile.
func (s *session) querySubscribers(c call) error {
	q := question{raw: c.raw, aboutSubscribers: true}
	if s.inPinnedTenant() {
		if replied, err := s.queryOwner(q); replied || err != nil {
			return err
		}
		q.raw = asMirror(q.raw) // without that, only the owner answers
	}
	backends, err := s.connectMembers()
	if err != nil {
		return err
	}
	began := time.Now()
	answers, err := s.askMembers(backends, q)
	if err != nil || s.relayError(answers) {
		return err
	}
	took := time.Since(began)
	if slices.ContainsFunc(answers, func(a answer) bool { return a.age.overlaps(took) }) {
		return errSubscribersMove
	}
	switch c.spec.Name {
	case "numpat":
		return countPatterns(s.w, answers)
	case "numsub", "shardnumsub":
		sumSubscribers(s.w, c.args[2:], answers)
	default:
		listChannels(s.w, answers)
	}
	return nil
}

// queryOwner replies to a pinned tenant's PUBSUB, unless the owner is so new that other nodes may still have subscribers.
func (s *session) queryOwner(q question) (replied bool, err error) {
	var a answer
	owner, err := s.runWith(&request{slot: s.defaultSlot()}, func(b *backend, _ bool) (string, bool, error) {
		s.captured = 0
		err := s.sendQuestion(b, q)
		if err == nil {
			a, err = s.receiveAnswer(b, q)
		}
		return a.refusal, a.refused, err
	})
	switch {
	case owner == nil || err != nil:
		return true, err
	case a.age != settled:
		return false, nil
	}
	s.w.Raw(a.reply)
	return true, nil
}

// listChannels combines the replies to PUBSUB CHANNELS or SHARDCHANNELS.
func listChannels(w *resp.Writer, answers []answer) {
	channels := union(answers)
	w.Array(len(channels))
	for _, channel := range channels {
		w.Raw(channel)
	}
}

// sumSubscribers combines the replies to PUBSUB NUMSUB or SHARDNUMSUB.
func sumSubscribers(w *resp.Writer, channels [][]byte, answers []answer) {
	sums := make([]int64, len(channels))
	for _, a := range answers {
		pairs := elementsOf(a.reply)
		for i := range min(len(sums), len(pairs)/2) {
			n, _ := cutHeader(pairs[2*i+1])
			sums[i] += n
		}
	}
	w.Array(2 * len(channels))
	for i, channel := range channels {
		w.Bulk(channel)
		w.Int(sums[i])
	}
}

// countPatterns combines the replies to PUBSUB NUMPAT, which have a digest for each pattern. An older node may only
// count its patterns, which is enough if no other node has any.
func countPatterns(w *resp.Writer, answers []answer) error {
	answers = slices.DeleteFunc(answers, func(a answer) bool {
		n, _ := cutHeader(a.reply)
		return n == 0
	})
	switch old := slices.IndexFunc(answers, func(a answer) bool { return a.reply[0] == ':' }); {
	case old < 0:
		w.Int(int64(len(union(answers))))
	case len(answers) == 1:
		w.Raw(answers[0].reply)
	default:
		return needsUpgrade(answers[old].from, "PUBSUB NUMPAT")
	}
	return nil
}

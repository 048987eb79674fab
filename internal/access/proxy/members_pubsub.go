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
	began := time.Now()
	var backends []*backend
	var err error
	if s.inPinnedTenant() {
		backends, err = s.queryOwner(q)
		q.raw = asMirror(q.raw) // without that, only the owner answers
	} else {
		backends, err = s.connectMembers()
	}
	if len(backends) == 0 {
		return err
	}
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

// queryOwner replies to a pinned tenant's PUBSUB, unless its subscribers may be moving. In that case it returns the owner
// and the former owner, which must be asked together.
func (s *session) queryOwner(q question) (owners []*backend, err error) {
	var a answer
	retryUntil := s.retryUntil
	owner, err := s.runWith(&request{slot: s.defaultSlot()}, func(b *backend, _ bool) (string, bool, error) {
		s.captured = 0
		err := s.sendQuestion(b, q)
		if err == nil {
			a, err = s.receiveAnswer(b, q)
		}
		return a.refusal, a.refused, err
	})
	if owner == nil || err != nil {
		return nil, err
	}
	if a.age == settled {
		s.w.Raw(a.reply)
		return nil, nil
	}
	s.retryUntil = retryUntil // the command has not succeeded yet
	isMember := slices.Contains(s.routes.view.MemberIDs(), a.former)
	if !isMember || s.routes.view.Down(a.former) || s.p.o.Host.HasShutDown(a.former) {
		return []*backend{owner}, nil
	}
	former, err := s.connect(a.former)
	if err != nil {
		return nil, err
	}
	return []*backend{owner, former}, nil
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

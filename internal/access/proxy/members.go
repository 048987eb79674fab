package proxy

import (
	"errors"
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
)

// Any member can have clients, even a replica, so the commands about clients and their subscriptions go to all members.

// question is a command for several members.
type question struct {
	raw              []byte
	aboutSubscribers bool // it is PUBSUB, so a mark follows it
}

// answer is the reply of one member.
type answer struct {
	from    *backend
	reply   []byte
	age     moveAge // from that mark
	former  string  // also from that mark; see Mover.NoteQuery
	refusal string
	refused bool
}

// onAllMembers makes one attempt at a command of the kind everyNode. Each member must answer or be known to be down.
func (s *session) onAllMembers(c call) error {
	err := s.combine(c)
	if err == nil {
		s.retryUntil = time.Time{}
	}
	return err
}

// combine asks the members and writes one reply, unless it returns an error.
func (s *session) combine(c call) error {
	if c.spec.Is(core.PubSub) {
		return s.querySubscribers(c)
	}
	backends, err := s.connectMembers()
	if err != nil {
		return err
	}
	switch c.spec.Name {
	case "kill":
		return s.killClients(c, backends)
	case "unblock":
		return s.unblockClient(c, backends)
	}
	answers, err := s.askMembers(backends, question{raw: c.raw})
	if err == nil && !s.relayError(answers) {
		s.listClients(answers)
	}
	return err
}

// liveMembers lists the members that are not down, this node first. If a new node has the address of a former one,
// that address is listed once.
func liveMembers(v *cluster.View, tls bool, hasShutDown func(node string) bool) []string {
	type address struct {
		host string
		port int
	}
	var own address
	own.host, own.port = v.ClientAddress(v.MyID(), tls)
	nodes, seen := []string{v.MyID()}, map[address]bool{own: true}
	for _, node := range v.MemberIDs() {
		host, port := v.ClientAddress(node, tls)
		repeated := port != 0 && seen[address{host, port}]
		if node != v.MyID() && !v.Down(node) && !repeated && !hasShutDown(node) {
			nodes = append(nodes, node)
			seen[address{host, port}] = true
		}
	}
	return nodes
}

func (s *session) connectMembers() (backends []*backend, err error) {
	for _, node := range liveMembers(s.routes.view, s.tls, s.p.o.Host.HasShutDown) {
		b, err := s.connect(node)
		if unusable, ok := errors.AsType[*unusableError](err); ok && !unusable.final {
			return nil, noAnswer(node)
		} else if err != nil {
			return nil, err
		}
		backends = append(backends, b)
	}
	return backends, nil
}

func noAnswer(node string) error {
	return &unusableError{reply: "CLUSTERDOWN Node " + node + " may have clients, but it does not answer and is not marked as failed"}
}

func needsUpgrade(b *backend, what string) error {
	return &unusableError{"ERR Node " + b.node + " runs a release that cannot take part in " + what + " on the proxy port. Upgrade it", true}
}

// askMembers returns the replies of all backends. If one is missing, the error is an unusableError.
func (s *session) askMembers(backends []*backend, q question) (answers []answer, missing error) {
	failures := make([]error, len(backends))
	for i, b := range backends {
		failures[i] = s.sendQuestion(b, q)
	}
	s.captured = 0
	for i, b := range backends {
		a, err := answer{}, failures[i]
		if err == nil {
			a, err = s.receiveAnswer(b, q)
		}
		if err == nil {
			err = s.resume(b)
		}
		if err != nil {
			if _, broken := errors.AsType[*brokenError](err); !broken || b.local || b.dismissed() {
				return nil, err
			}
			s.drop(b)
		}
		switch {
		case err == nil && !a.refused:
			answers = append(answers, a)
		case err == nil && q.aboutSubscribers && isRedirect(a.refusal):
			// Release 0.4.0 answers for a pinned tenant only as its owner. Subscriptions do not move from or to that release.
		default:
			missing = noAnswer(b.node)
		}
	}
	return answers, missing
}

func (s *session) sendQuestion(b *backend, q question) error {
	if err := s.sendAlone(b, false, q.raw); err != nil || !q.aboutSubscribers {
		return err
	}
	return s.write(b, controlMark)
}

func (s *session) receiveAnswer(b *backend, q question) (a answer, err error) {
	a.from = b
	a.refusal, a.refused, err = s.receive(b, &a.reply)
	if err != nil || !q.aboutSubscribers {
		return a, err
	}
	m, err := s.untilMark(b)
	a.age = moveAge(m.number)
	a.former = m.node
	return a, err
}

// relayError writes the first error reply, and reports whether there is one.
func (s *session) relayError(answers []answer) bool {
	at := slices.IndexFunc(answers, func(a answer) bool { return errorText(a.reply) != "" })
	if at >= 0 {
		s.w.Raw(answers[at].reply)
	}
	return at >= 0
}

// union returns the distinct elements of array replies, still encoded.
func union(answers []answer) (elements [][]byte) {
	seen := map[string]bool{}
	for _, a := range answers {
		for _, e := range elementsOf(a.reply) {
			if !seen[string(e)] {
				seen[string(e)] = true
				elements = append(elements, e)
			}
		}
	}
	return elements
}

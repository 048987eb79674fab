package proxy

import (
	"errors"
	"slices"
	"time"

	"clusternode/cluster"
)

// Any member can have clients, even a replica, so the commands about clients and their subscriptions go to all members.

// answer is the reply of one member.
type answer struct {
	from  *backend
	reply []byte
}

// onAllMembers makes one attempt at a command of the kind everyNode. Each member must answer or be known to be down.
func (s *session) onAllMembers(c call) error {
	backends, err := s.connectMembers()
	if err == nil {
		err = s.combine(c, backends)
	}
	if err == nil {
		s.retryUntil = time.Time{}
	}
	return err
}

// combine asks the backends and writes one reply, unless it returns an error.
func (s *session) combine(c call, backends []*backend) error {
	switch c.spec.Name {
	case "kill":
		return s.killClients(c, backends)
	case "unblock":
		return s.unblockClient(c, backends)
	}
	answers, err := s.askMembers(backends, c.raw)
	if err != nil || s.relayError(answers) {
		return err
	}
	switch c.spec.Name {
	case "list":
		s.listClients(answers)
	case "numpat":
		return countPatterns(s.w, answers)
	case "numsub", "shardnumsub":
		sumSubscribers(s.w, c.args[2:], answers)
	default:
		listChannels(s.w, answers)
	}
	return nil
}

// liveMembers lists the members that are not down, this node first. If a new node has the address of a former one,
// that address is listed once.
func liveMembers(v *cluster.View, tls bool) []string {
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
		if node != v.MyID() && !v.Down(node) && !repeated {
			nodes = append(nodes, node)
			seen[address{host, port}] = true
		}
	}
	return nodes
}

func (s *session) connectMembers() (backends []*backend, err error) {
	for _, node := range liveMembers(s.routes.view, s.tls) {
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
func (s *session) askMembers(backends []*backend, raw []byte) (answers []answer, missing error) {
	failures := make([]error, len(backends))
	for i, b := range backends {
		failures[i] = s.sendAlone(b, false, raw)
	}
	s.captured = 0
	for i, b := range backends {
		a, err, refused := answer{from: b}, failures[i], false
		if err == nil {
			_, refused, err = s.receive(b, &a.reply)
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
		if err != nil || refused {
			missing = noAnswer(b.node)
		}
		answers = append(answers, a)
	}
	return answers, missing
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

package fanout

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/slots"
)

// Round is one attempt at a command. Only the goroutine that called Run may use it.
type Round struct {
	node     *Node
	ctx      context.Context
	caller   *core.Ctx
	options  Options
	repeated bool
	admit    func(bytes int) error

	shards   []shard
	token    string   // identifies the survey; "" in a direct round
	surveyed []string // the nodes that may still keep the survey
	failedAt string   // the node whose error ended the last exchange
}

// Shards returns the number of shards.
func (r *Round) Shards() int { return len(r.shards) }

// NodeID returns the node that answers for a shard, or "" without a cluster.
func (r *Round) NodeID(shard int) string { return r.shards[shard].reader }

// Has reports whether a shard answers for a slot.
func (r *Round) Has(shard int, slot slots.Slot) bool { return r.shards[shard].slots.Has(slot) }

// AdmitAnswers has All and Each call admit with the size of each answer from another node, before they allocate it.
// Calls may overlap. An error ends the exchange.
func (r *Round) AdmitAnswers(admit func(bytes int) error) { r.admit = admit }

// All sends a payload to every shard in parallel, and returns the answers by shard. Each key belongs to one shard,
// but a slot that migrates key by key belongs to two.
func (r *Round) All(service string, payload []byte) (answers [][]byte, err error) {
	if payload == nil {
		payload = []byte{}
	}
	return r.Each(service, slices.Repeat([][]byte{payload}, len(r.shards)))
}

// Each is like All with a payload for each shard. It skips a shard whose payload is nil.
func (r *Round) Each(service string, payloads [][]byte) (answers [][]byte, err error) {
	messages := make([]*message, len(r.shards))
	for i, payload := range payloads {
		if payload != nil {
			messages[i] = r.phase(&r.shards[i])
			messages[i].service, messages[i].payload = service, payload
			messages[i].admit = r.admit
		}
	}
	return r.exchange(messages)
}

// Local runs f like a handler if this node is the only shard.
func (r *Round) Local(f func(*Request) error) (ran bool, err error) {
	if !r.isLocal() {
		return false, nil
	}
	_, err = r.node.answer(r.ctx, r.caller, r.phase(&r.shards[0]), func(_ context.Context, request *Request) ([]byte, error) {
		return nil, f(request)
	})
	return true, err
}

func (r *Round) isLocal() bool { return len(r.shards) == 1 && r.shards[0].reader == r.node.id() }

func (r *Round) message(op operation, node string, set *slots.Set) *message {
	return &message{op: op, node: node, client: clientOf(r.caller), token: r.token, slots: set}
}

func (r *Round) phase(s *shard) *message {
	m := r.message(opRead, s.reader, s.slots)
	if r.options.Writes {
		m.op = opWrite
	} else if s.reader != s.primary {
		m.op, m.position = opReadReplica, s.position
	}
	return m
}

var standaloneShards = sync.OnceValue(func() []shard { return []shard{{slots: slots.Full()}} })

func (r *Round) run(f func(*Round) error) error {
	v, db := r.node.view(), r.caller.C.DB
	if v == nil {
		r.shards = standaloneShards()
		return f(r)
	}
	if v.Table.Closed(db) {
		return temporary(core.ErrPinnedClosed)
	}
	needed := slots.Range{Last: slots.Count - 1}
	if r.caller.Env.Pinning.Pins(db) {
		needed = slots.One(slots.OfDatabase(db))
	}
	var unassigned error
	r.shards, unassigned = planByTable(v.Table, needed)
	switch {
	case r.repeated || r.prefersReplicas():
		return r.runSurveyed(v, needed, f)
	case unassigned != nil:
		return unassigned
	case holdsLocks(r.caller) && !r.isLocal():
		return errNotLocal
	}
	return f(r)
}

// prefersReplicas is false for a repeated round, because a replica may have been the obstacle.
func (r *Round) prefersReplicas() bool {
	return r.caller.C.Has(core.ClientReadOnly) && !r.options.Writes && !r.repeated && !holdsLocks(r.caller)
}

func (r *Round) runSurveyed(v *cluster.View, needed slots.Range, f func(*Round) error) error {
	r.token = rand.Text()
	defer r.release()
	var set slots.Set
	set.AddRange(needed)
	reports, err := r.survey(&set)
	if errors.Is(err, errMigrationsTurn) {
		// Further attempts during that turn would only delay the migration on the other nodes.
		r.release()
		_, _ = r.exchange([]*message{r.message(opAwaitTurn, r.failedAt, &set)}) // the next round reports a failure
	}
	if err != nil {
		return err
	}
	if r.shards, err = planByReports(reports, &set); err != nil {
		return err
	}
	if r.prefersReplicas() {
		chooseReplicas(v, r.shards)
	}
	if err := f(r); err != nil {
		return err
	}
	return r.confirm()
}

// survey asks the owners of the slots, and then the other targets of their migrations, which slots they have.
func (r *Round) survey(needed *slots.Set) (reports []*report, err error) {
	op := opSurvey
	if r.repeated {
		op = opSurveyAndBrake
	}
	var next []*message
	add := func(node string) {
		if !slices.Contains(r.surveyed, node) {
			r.surveyed = append(r.surveyed, node)
			next = append(next, r.message(op, node, needed))
		}
	}
	for _, s := range r.shards {
		add(s.primary)
	}
	for len(next) > 0 {
		asked := next
		next = nil
		answers, err := r.exchange(asked)
		if err != nil {
			return nil, err
		}
		for i, answer := range answers {
			found, err := decodeReport(asked[i].node, answer)
			if err != nil {
				return nil, err
			}
			reports = append(reports, found)
			for _, d := range found.departures {
				add(d.target)
			}
		}
	}
	return reports, nil
}

// confirm asks the primaries whether they have kept their slots, and checks that no key was on two of them.
func (r *Round) confirm() error {
	messages := make([]*message, len(r.shards))
	for i, s := range r.shards {
		messages[i] = r.message(opConfirm, s.primary, s.slots)
		messages[i].payload = appendSlots(nil, s.split)
	}
	answers, err := r.exchange(messages)
	if err != nil {
		return err
	}
	for _, s := range r.shards {
		r.surveyed = slices.DeleteFunc(r.surveyed, func(node string) bool { return node == s.primary })
	}
	return checkDisjoint(answers)
}

// release ends the surveys that were not confirmed, without waiting for other nodes.
func (r *Round) release() {
	n := r.node
	for _, node := range r.surveyed {
		if node == n.id() {
			n.endSurvey(r.token)
			continue
		}
		m := r.message(opRelease, node, new(slots.Set))
		go func() {
			ctx, cancel := context.WithTimeout(n.life, time.Second)
			defer cancel()
			_, _ = n.send(ctx, m) // the survey also expires
		}()
	}
	r.surveyed = nil
}

// cancelDelay is how long the other requests of a phase continue after one has failed. Canceling a request costs its
// connection.
const cancelDelay = 20 * time.Millisecond

// exchange delivers the messages that are not nil in parallel, and returns their answers or the first error.
func (r *Round) exchange(messages []*message) ([][]byte, error) {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	answers := make([][]byte, len(messages))
	var failure error
	var failed sync.Once
	finish := func(i int, answer []byte, err error) {
		if answers[i] = answer; err != nil {
			failed.Do(func() {
				failure, r.failedAt = orTimeout(r.ctx, err), messages[i].node
				time.AfterFunc(cancelDelay, cancel)
			})
		}
	}
	var remote sync.WaitGroup
	local := -1
	for i, m := range messages {
		switch {
		case m == nil:
		case m.node == r.node.id():
			local = i
		default:
			remote.Go(func() {
				answer, err := r.node.send(ctx, m)
				finish(i, answer, err)
			})
		}
	}
	if local >= 0 {
		answer, err := r.node.handle(ctx, r.caller, messages[local])
		finish(local, answer, err)
	}
	remote.Wait()
	if failure != nil {
		return nil, failure
	}
	return answers, nil
}

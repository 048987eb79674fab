package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"
)

// queue is a list with one producer, which pushes each number once, and consumers that wait in BLPOP.
type queue struct {
	shard  *Shard
	key    string
	pushed []fate   // by number
	popped [2][]pop // by consumer
}

// pop is a BLPOP that returned an element, or got no reply.
type pop struct {
	element string
	fate    fate
}

func newQueue(s *Shard) *queue { return &queue{shard: s, key: s.key("queue")} }

func (q *queue) run(ended <-chan struct{}) {
	var consumers sync.WaitGroup
	defer consumers.Wait()
	for i := range q.popped {
		consumers.Go(func() { q.popped[i] = q.consume(ended) })
	}
	c := q.shard.newClient()
	defer c.giveUp()
	for ; !over(ended); rest(5*time.Millisecond, ended) {
		_, f := c.write("RPUSH", q.key, strconv.Itoa(len(q.pushed)))
		q.pushed = append(q.pushed, f)
	}
}

func (q *queue) consume(ended <-chan struct{}) (pops []pop) {
	c := q.shard.newClient()
	defer c.giveUp()
	for !over(ended) {
		switch v, f := c.write("BLPOP", q.key, "0.1"); {
		case f == unanswered:
			pops = append(pops, pop{fate: f})
		case len(v.Elems) == 2:
			pops = append(pops, pop{v.Elems[1].Str, f})
		default:
			rest(5*time.Millisecond, ended)
		}
	}
	return pops
}

func (q *queue) check(r *Report) {
	var left []string
	for _, e := range q.shard.query([]string{"LRANGE", q.key, "0", "-1"})[0].Elems {
		left = append(left, e.Str)
	}
	pops := slices.Concat(q.popped[:]...)
	for _, p := range pops {
		if p.fate == confirmed {
			r.Pops++
		}
	}
	for _, problem := range judgeQueue(q.pushed, pops, left) {
		r.Violations = append(r.Violations, fmt.Sprintf("[%s: %s]", q.key, problem))
	}
}

// judgeQueue checks that no confirmed push is lost and no confirmed pop is undone. A failover may undo any other pop, and
// each pop without a reply may have taken one element.
func judgeQueue(pushed []fate, pops []pop, left []string) (problems []string) {
	pops = slices.Clone(pops)
	for _, e := range left {
		pops = append(pops, pop{e, confirmed})
	}
	seen, final, unknown := map[int]bool{}, map[int]bool{}, 0
	for _, p := range pops {
		switch n, err := strconv.Atoi(p.element); {
		case p.fate == unanswered:
			unknown++
		case err != nil || n < 0 || n >= len(pushed) || pushed[n] == rejected:
			problems = append(problems, p.element+" was never pushed")
		case p.fate == confirmed && final[n]:
			problems = append(problems, p.element+" is duplicated")
		default:
			seen[n], final[n] = true, final[n] || p.fate == confirmed
		}
	}
	var lost []int
	for n, f := range pushed {
		if f == confirmed && !seen[n] {
			lost = append(lost, n)
		}
	}
	if len(lost) > unknown {
		problems = append(problems, fmt.Sprintf("%v are lost, and %d pops got no reply", lost, unknown))
	}
	return problems
}

package chaos

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	// counters is how many clients use a register at the same time.
	counters = 3
	// registerLife is how many operations a register sees before the next one is used: the check of a history grows fast with its
	// length.
	registerLife = 300
	// checkTime is how long the check of one history may take. It needs milliseconds.
	checkTime = 30 * time.Second
)

// registers are keys of one shard, each with its history: which client did what, when it began and when it knew the result.
//
// Replication is asynchronous, so a history is that of a single copy only if each operation waits for all replicas; one that changed
// something and was not confirmed may have happened at any time since, and a read that was not confirmed may have seen what is lost
// later, and is left out. To confirm a read, the client writes something else behind it and waits for that.
type registers struct {
	shard *Shard
	fence string // the key that is written behind a read

	mu        sync.Mutex
	histories []history // the last one is that of the register in use
}

// history is what happened to one key.
type history struct {
	key        string
	operations []porcupine.Operation
}

func newRegisters(s *Shard) *registers { return &registers{shard: s, fence: s.key("fence")} }

// current is the number of the register in use and its key.
func (r *registers) current() (int, string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := len(r.histories) - 1
	if last < 0 || len(r.histories[last].operations) >= registerLife {
		last++
		r.histories = append(r.histories, history{key: r.shard.key(fmt.Sprintf("register:%d", last))})
	}
	return last, r.histories[last].key
}

func (r *registers) record(register int, op porcupine.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := &r.histories[register]
	h.operations = append(h.operations, op)
}

// action is what a client did to a register.
type action struct {
	name  string // SET, GET or INCR
	value int64  // of SET
}

// result is what it learned: the new value of INCR, the value of GET. Of what was not confirmed it knows nothing.
type result struct {
	value int64
	known bool
}

// use makes random operations until the end. After a change that was not confirmed it reads until a read is: every change with an open
// end doubles what the check has to try, and while a replica is missing there would be many.
func (r *registers) use(client int, seed uint64, ended <-chan struct{}) {
	rng := rand.New(rand.NewPCG(seed, uint64(client)))
	c := r.shard.newClient()
	defer c.giveUp()
	names := []string{"GET", "SET", "INCR"}
	for choice := len(names); !over(ended); time.Sleep(2 * time.Millisecond) {
		register, key := r.current()
		a := action{name: names[rng.IntN(choice)], value: rng.Int64N(1_000_000)}
		op := porcupine.Operation{ClientId: client, Input: a, Call: r.now()}
		got, what := r.play(c, key, a)
		op.Output, op.Return = got, r.now()
		choice = len(names)
		if !got.known {
			op.Return = math.MaxInt64
			choice = 1
		}
		if what != refused && (got.known || a.name != "GET") {
			r.record(register, op)
		}
	}
}

func (r *registers) now() int64 { return int64(time.Since(r.shard.c.began)) }

// play sends the action together with its confirmation.
func (r *registers) play(c *client, key string, a action) (result, outcome) {
	commands := [][]string{{a.name, key}}
	switch {
	case a.name == "SET":
		commands[0] = append(commands[0], strconv.FormatInt(a.value, 10))
	case a.name == "GET" && !r.shard.c.Plain:
		commands = append(commands, []string{"INCR", r.fence})
	}
	replies, what := c.do(r.shard.withWait(r.shard.c.Replicas, commands...)...)
	if what != done || !r.shard.confirms(replies, len(commands)) {
		return result{}, what
	}
	value, _ := strconv.ParseInt(replies[0].Str, 10, 64) // "OK", and nil for a register that was never set, are 0
	return result{value: value, known: true}, done
}

// illegal returns the registers whose history no single copy could have produced, and how many operations were looked at. The histories
// are written beside the logs of the nodes.
func (r *registers) illegal() (bad []string, operations int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, h := range r.histories {
		operations += len(h.operations)
		if verdict := linearizable(h.operations); verdict != porcupine.Ok {
			file := r.shard.c.dir + "/" + strings.ReplaceAll(h.key, ":", "-")
			r.shard.c.must(os.WriteFile(file, []byte(describe(h.operations)), 0o644))
			bad = append(bad, fmt.Sprintf("%s (%s)", file, verdict))
		}
	}
	return bad, operations
}

// linearizable says whether a register in one place could have answered like this.
func linearizable(history []porcupine.Operation) porcupine.CheckResult {
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, output any) (bool, any) {
			value, a, got := state.(int64), input.(action), output.(result)
			switch a.name {
			case "SET":
				return true, a.value
			case "INCR":
				return !got.known || got.value == value+1, value + 1
			}
			return got.value == value, value
		},
	}, history, checkTime)
}

// describe prints a history in the order of its calls.
func describe(history []porcupine.Operation) string {
	history = slices.SortedFunc(slices.Values(history), func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	var text string
	for _, op := range history {
		a, got := op.Input.(action), op.Output.(result)
		end := "never"
		if got.known {
			end = time.Duration(op.Return).String()
		}
		text += fmt.Sprintf("%s to %s  client %d  %s", time.Duration(op.Call), end, op.ClientId, a.name)
		if a.name == "SET" {
			text += fmt.Sprintf(" %d", a.value)
		} else if got.known {
			text += fmt.Sprintf(" -> %d", got.value)
		}
		text += "\n"
	}
	return text
}

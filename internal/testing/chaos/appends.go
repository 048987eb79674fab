package chaos

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"
)

// fate is what a writer knows about an element that it sent.
type fate byte

const (
	rejected     fate = iota // refused: it may not be in the list
	unanswered               // it may be there or not
	acknowledged             // the primary has it
	copied                   // one of several replicas has it, says WAIT 1
	confirmed                // all replicas have it, too
)

// appenders is how many writers a list has. See awaited for how they differ.
const appenders = 3

// awaited is for how many replicas a writer waits: the first for all, the second for one if there are more, the others for none.
func awaited(writer, replicas int) int {
	switch {
	case writer == 0:
		return replicas
	case writer == 1 && replicas > 1:
		return 1
	}
	return 0
}

// list is a list of one shard with its writers. They push "writer:number" and never push the same element again, so whatever is in the
// list twice was doubled by the cluster.
type list struct {
	shard *Shard
	key   string
	sent  [appenders][]fate // by writer and number; each belongs to its writer until the end
	pulse pulse
}

func newList(s *Shard) *list { return &list{shard: s, key: s.key("list")} }

// write pushes numbered elements until the end.
func (l *list) write(writer int, ended <-chan struct{}) {
	c := l.shard.newClient()
	defer c.giveUp()
	waits := awaited(writer, l.shard.c.Replicas)
	for !over(ended) {
		commands := [][]string{{"RPUSH", l.key, fmt.Sprintf("%d:%d", writer, len(l.sent[writer]))}}
		if waits > 0 {
			commands = l.shard.withWait(waits, commands...)
		}
		replies, what := c.do(commands...)
		f := rejected
		switch {
		case what == unsure:
			f = unanswered
		case what == done && writer == 0 && !l.shard.c.Plain && l.shard.confirms(replies, 1):
			f = confirmed
		case what == done && writer == 1 && holders(replies, 1) > 0:
			f = copied
		case what == done:
			f = acknowledged
		}
		l.sent[writer] = append(l.sent[writer], f)
		if what == done {
			l.pulse.beat(c.answered)
			time.Sleep(500 * time.Microsecond) // a steady trickle; the nodes share the machine
		}
	}
}

// read returns the elements. A primary that was cut off may refuse for a moment still.
func (l *list) read() []string {
	c := l.shard.c
	c.t.Helper()
	var elements []string
	c.until("list of "+l.shard.String(), func() string {
		v, err := l.shard.Primary().ask(Patience, "LRANGE", l.key, "0", "-1")
		if err != nil {
			return err.Error()
		}
		for _, e := range v.Elems {
			elements = append(elements, e.Str)
		}
		return ""
	})
	return elements
}

// withWait appends the command that waits until so many replicas have what the connection wrote, unless clients are plain.
func (s *Shard) withWait(replicas int, commands ...[]string) [][]string {
	if s.c.Plain {
		return commands
	}
	return append(commands, []string{"WAIT", strconv.Itoa(replicas), strconv.FormatInt(max(s.c.Timeout.Milliseconds()/4, 100), 10)})
}

// holders is how many replicas the reply of WAIT at the index counts; 0 if it did not come, or is an error.
func holders(replies []reply, at int) int {
	if len(replies) <= at {
		return 0
	}
	n, _ := strconv.Atoi(replies[at].Str)
	return n
}

// confirms says whether the reply of WAIT at the index counts all replicas. Plain clients need none.
func (s *Shard) confirms(replies []reply, at int) bool {
	return s.c.Plain || s.c.Replicas > 0 && holders(replies, at) == s.c.Replicas
}

// findings is what is wrong with a list.
type findings struct {
	Lost          []string // acknowledged by the primary alone, and not there: allowed, and counted
	LostCopied    []string // one of several replicas had it: the same
	LostConfirmed []string // confirmed by all replicas, and not there
	Twice         []string
	Disordered    []string // stands behind a later element of its writer, which was sent after this one was acknowledged
	Invented      []string // refused or never sent, and there
}

// judge compares a list with what its writers know.
func judge(sent [][]fate, elements []string) findings {
	var f findings
	seen := make([]map[int]bool, len(sent))
	latest := make([]int, len(sent)) // of the elements before, by writer
	for i := range seen {
		seen[i], latest[i] = map[int]bool{}, -1
	}
	for _, e := range elements {
		w, n, ok := parseElement(e)
		switch {
		case !ok || w >= len(sent) || n >= len(sent[w]) || sent[w][n] == rejected:
			f.Invented = append(f.Invented, e)
			continue
		case seen[w][n]:
			f.Twice = append(f.Twice, e)
			continue
		case n < latest[w] && sent[w][n] >= acknowledged:
			f.Disordered = append(f.Disordered, e)
		}
		seen[w][n] = true
		latest[w] = max(latest[w], n)
	}
	for w, fates := range sent {
		for n, fate := range fates {
			switch e := fmt.Sprintf("%d:%d", w, n); {
			case seen[w][n]:
			case fate == confirmed:
				f.LostConfirmed = append(f.LostConfirmed, e)
			case fate == copied:
				f.LostCopied = append(f.LostCopied, e)
			case fate == acknowledged:
				f.Lost = append(f.Lost, e)
			}
		}
	}
	return f
}

// add joins what was found in another list.
func (f *findings) add(o findings) {
	f.Lost = append(f.Lost, o.Lost...)
	f.LostCopied = append(f.LostCopied, o.LostCopied...)
	f.LostConfirmed = append(f.LostConfirmed, o.LostConfirmed...)
	f.Twice = append(f.Twice, o.Twice...)
	f.Disordered = append(f.Disordered, o.Disordered...)
	f.Invented = append(f.Invented, o.Invented...)
}

func parseElement(e string) (writer, number int, ok bool) {
	w, n, _ := strings.Cut(e, ":")
	writer, err1 := strconv.Atoi(w)
	number, err2 := strconv.Atoi(n)
	return writer, number, err1 == nil && err2 == nil && writer >= 0 && number >= 0
}

// pulse measures the longest time without an acknowledged write.
type pulse struct {
	mu      sync.Mutex
	last    time.Time
	longest time.Duration
}

func (p *pulse) beat(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !at.After(p.last) {
		return // a writer that waited for a confirmation tells late
	}
	if !p.last.IsZero() {
		p.longest = max(p.longest, at.Sub(p.last))
	}
	p.last = at
}

// pause returns the longest time since the last call.
func (p *pulse) pause() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	longest := p.longest
	p.longest = 0
	return longest
}

// over says whether the channel is closed.
func over(ended <-chan struct{}) bool {
	select {
	case <-ended:
		return true
	default:
		return false
	}
}

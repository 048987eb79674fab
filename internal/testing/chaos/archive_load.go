package chaos

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

const archiveAccounts = 12

// archiveLoad writes transactions to several slots, wherever they move, and records when each was sent and answered.
type archiveLoad struct {
	c        *Cluster
	accounts []*account
	acked    [archiveAccounts]atomic.Int64
	stop     func()
}

func (c *Cluster) startArchiveLoad() *archiveLoad {
	l := &archiveLoad{c: c}
	var over atomic.Bool
	var writers sync.WaitGroup
	for i := range archiveAccounts {
		part := &Shard{c: c, Nodes: c.Nodes, slots: slots.Range{
			First: slots.Slot(i * slotCount / archiveAccounts), Last: slots.Slot((i+1)*slotCount/archiveAccounts - 1),
		}}
		a := &account{tag: "{" + part.key("account") + "}"}
		l.accounts = append(l.accounts, a)
		writers.Go(func() {
			conn := part.newClient()
			defer conn.giveUp()
			for ; !over.Load(); time.Sleep(40 * time.Millisecond) {
				w := a.transact(conn)
				if a.attempts = append(a.attempts, w); w.outcome == done {
					l.acked[i].Add(1)
				}
			}
		})
	}
	l.stop = sync.OnceFunc(func() { over.Store(true); writers.Wait() })
	c.t.Cleanup(l.stop)
	l.awaitProgress()
	return l
}

func (a *account) slot() slots.Slot { return slots.Of([]byte(a.tag)) }

func (a *account) keys() (first, sum, second string) {
	return a.tag + "first", a.tag + "sum", a.tag + "second"
}

// transact sends the next transaction. MULTI and a script take turns.
func (a *account) transact(c *client) attempt {
	const script = "return {redis.call('RPUSH', KEYS[1], ARGV[1]), redis.call('INCRBY', KEYS[2], ARGV[1]), redis.call('RPUSH', KEYS[3], ARGV[1])}"
	n := strconv.Itoa(len(a.attempts))
	first, sum, second := a.keys()
	commands := [][]string{{"MULTI"}, {"RPUSH", first, n}, {"INCRBY", sum, n}, {"RPUSH", second, n}, {"EXEC"}}
	if len(a.attempts)%2 == 1 {
		commands = [][]string{{"EVAL", script, "3", first, sum, second, n}}
	}
	w := attempt{sent: time.Now()}
	replies, how := c.do(commands...)
	w.ended, w.outcome = time.Now(), how
	switch last := len(commands) - 1; {
	case how != done:
	case len(replies) <= last:
		w.outcome = unsure
	case replies[last].IsError():
		w.outcome = refused
		c.redirect(replies[1].Str)
	default:
		w.length, w.sum = integerOf(replies[last].Elems[0]), integerOf(replies[last].Elems[1])
	}
	return w
}

// integerOf returns 0 for a missing key, and -1, which no judge accepts, for anything else that is no integer.
func integerOf(v reply) int {
	n, err := strconv.Atoi(v.Str)
	if err != nil && !v.Null {
		return -1
	}
	return n
}

// awaitProgress waits until each account has had a few more acknowledgements.
func (l *archiveLoad) awaitProgress() {
	l.c.t.Helper()
	var before [archiveAccounts]int64
	for i := range before {
		before[i] = l.acked[i].Load()
	}
	l.c.until("write to each account", func() string {
		for i, a := range l.accounts {
			if l.acked[i].Load() < before[i]+3 {
				return fmt.Sprintf("slot %d accepts none", a.slot())
			}
		}
		return ""
	})
}

// read returns an account's keys from the node that owner names. It is not atomic.
func (l *archiveLoad) read(a *account, owner func(key string) *Node) balance {
	l.c.t.Helper()
	ask := func(command ...string) (v reply) {
		l.c.until("read of "+command[1], func() string {
			var err error
			if v, err = owner(a.tag).ask(answerTime, command...); err != nil {
				return err.Error()
			}
			return ""
		})
		return v
	}
	list := func(key string) (numbers []int) {
		for _, e := range ask("LRANGE", key, "0", "-1").Elems {
			numbers = append(numbers, integerOf(e))
		}
		return numbers
	}
	first, sum, second := a.keys()
	return balance{list(first), list(second), integerOf(ask("GET", sum))}
}

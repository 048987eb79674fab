package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// ledgerKeys is the number of lists in a ledger.
const ledgerKeys = 12

// ledger appends numbers to lists with a TTL, wherever their slots move, and remembers which were acknowledged.
type ledger struct {
	c     *Cluster
	pages []*ledgerPage
}

// ledgerPage is one list. Its writer owns it while the ledger is being written.
type ledgerPage struct {
	key   string
	next  int
	acked []string
	times []time.Time // of the acknowledgements
}

func (p *ledgerPage) slot() slots.Slot { return slots.Of([]byte(p.key)) }

func newLedger(c *Cluster) *ledger {
	l := &ledger{c: c}
	for i := range ledgerKeys {
		l.pages = append(l.pages, &ledgerPage{key: c.Shards[i%len(c.Shards)].key("ledger" + strconv.Itoa(i))})
	}
	return l
}

// write runs the writers until stop is called. It returns when each has had an acknowledgement.
func (l *ledger) write() (stop func()) { return l.writeThrough(l.c.Nodes) }

// writeThrough is write for clients that know only some nodes.
func (l *ledger) writeThrough(nodes []*Node) (stop func()) {
	var over atomic.Bool
	var begun atomic.Int32
	var writers sync.WaitGroup
	everyone := &Shard{c: l.c, Nodes: nodes}
	for _, p := range l.pages {
		writers.Go(func() {
			c := everyone.newClient()
			defer c.giveUp()
			for first := true; !over.Load(); time.Sleep(20 * time.Millisecond) {
				p.next++
				number := strconv.Itoa(p.next)
				if _, how := c.do([]string{"RPUSH", p.key, number}, []string{"EXPIRE", p.key, "86400"}); how == done {
					p.times = append(p.times, c.answered)
					if p.acked = append(p.acked, number); first {
						first = false
						begun.Add(1)
					}
				}
			}
		})
	}
	stop = sync.OnceFunc(func() { over.Store(true); writers.Wait() })
	l.c.t.Cleanup(stop)
	l.c.until("write to each list", func() string {
		if n := int(begun.Load()); n < len(l.pages) {
			return fmt.Sprintf("%d lists have one", n)
		}
		return ""
	})
	return stop
}

// marks are the numbers of acknowledged elements of each list. The writers must be stopped.
func (l *ledger) marks() map[*ledgerPage]int {
	marks := map[*ledgerPage]int{}
	for _, p := range l.pages {
		marks[p] = len(p.acked)
	}
	return marks
}

// check ends the test unless each list has its acknowledged elements. A list in owed needs only that many of them.
// It returns how many it has checked. The writers must be stopped.
func (l *ledger) check(owed map[*ledgerPage]int) (checked int) {
	l.c.t.Helper()
	for _, p := range l.pages {
		list := l.read(p)
		if n, ok := owed[p]; ok {
			p.acked = p.acked[:n]
			p.times = p.times[:n]
		}
		if lost := missingFrom(list, p.acked); len(lost) > 0 {
			l.c.t.Fatalf("%s in slot %d has lost %d of %d acknowledged elements, the first being %s", p.key, p.slot(), len(lost), len(p.acked), lost[0])
		}
		checked += len(p.acked)
	}
	return checked
}

// read returns the elements that the cluster has of a list.
func (l *ledger) read(p *ledgerPage) (list []string) {
	l.c.t.Helper()
	l.c.until("read of "+p.key, func() string {
		v, err := l.c.Owner(p.key).ask(answerTime, "LRANGE", p.key, "0", "-1")
		if err != nil {
			return err.Error()
		}
		for _, e := range v.Elems {
			list = append(list, e.Str)
		}
		return ""
	})
	return list
}

// missingFrom returns the elements of acked that list does not have in that order.
func missingFrom(list, acked []string) (lost []string) {
	for _, want := range acked {
		if at := slices.Index(list, want); at >= 0 {
			list = list[at+1:]
		} else {
			lost = append(lost, want)
		}
	}
	return lost
}

// pagesOf lists the pages whose slots a shard owns.
func (l *ledger) pagesOf(s *Shard) []*ledgerPage {
	members, err := s.Primary().members()
	l.c.must(err)
	primary := members[slices.IndexFunc(members, func(m member) bool { return m.is("myself") })]
	return slices.DeleteFunc(slices.Clone(l.pages), func(p *ledgerPage) bool { return !primary.has(p.slot()) })
}

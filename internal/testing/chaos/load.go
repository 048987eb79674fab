package chaos

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// ours is the name of this project's server among others.
const ours = "clusternode"

// Load is clients that write to every shard and a watch over every node, from Load to End.
type Load struct {
	c         *Cluster
	lists     []*list
	registers []*registers
	watches   []*watch
	workloads []workload // of WideLoad
	ended     chan struct{}
	running   sync.WaitGroup
}

// Load begins to write and to watch.
func (c *Cluster) Load() *Load {
	l := &Load{c: c, ended: make(chan struct{})}
	c.loads++
	for _, s := range c.Shards {
		items, keys, w := newList(s), newRegisters(s), newWatch(s)
		l.lists, l.registers, l.watches = append(l.lists, items), append(l.registers, keys), append(l.watches, w)
		for i := range appenders {
			l.running.Go(func() { items.write(i, l.ended) })
		}
		for i := range counters {
			l.running.Go(func() { keys.use(i, uint64(s.index), l.ended) })
		}
		for _, n := range s.Nodes {
			l.running.Go(func() { w.observe(n, l.ended) })
		}
	}
	c.t.Cleanup(l.stop)
	return l
}

func (l *Load) stop() {
	if !over(l.ended) {
		close(l.ended)
	}
	l.running.Wait()
}

// Report is what became of the writes, and whether shards had one primary at a time.
type Report struct {
	Plain, Copied, Confirmed int // elements of lists that were acknowledged, by their fates
	findings
	Operations int       // on registers
	Illegal    []string  // registers with a history that no single copy could have produced
	Overlaps   []overlap // two nodes that served one shard
	Violations []string  // found by the workloads of WideLoad
	Coverage

	c *Cluster
}

// End stops the clients and judges. The cluster has to be whole: what is asked now is the truth that is left.
func (l *Load) End() *Report {
	l.c.t.Helper()
	l.stop()
	r := &Report{c: l.c}
	for i, items := range l.lists {
		r.count(items.sent[:])
		r.add(judge(items.sent[:], items.read()))
		illegal, operations := l.registers[i].illegal()
		r.Illegal = append(r.Illegal, illegal...)
		r.Operations += operations
		r.Overlaps = append(r.Overlaps, l.watches[i].overlaps()...)
	}
	l.checkWorkloads(r)
	l.c.tell("%s", r)
	return r
}

func (r *Report) count(sent [][]fate) {
	for _, fates := range sent {
		for _, f := range fates {
			switch f {
			case acknowledged:
				r.Plain++
			case copied:
				r.Copied++
			case confirmed:
				r.Confirmed++
			}
		}
	}
}

// addWrites joins what became of the elements of another load.
func (r *Report) addWrites(o *Report) {
	r.Plain, r.Copied, r.Confirmed = r.Plain+o.Plain, r.Copied+o.Copied, r.Confirmed+o.Confirmed
	r.add(o.findings)
	r.Operations, r.Illegal = r.Operations+o.Operations, append(r.Illegal, o.Illegal...)
	r.Coverage = Coverage{r.Expired + o.Expired, r.Evicted + o.Evicted, r.Pops + o.Pops, r.LargeValues + o.LargeValues}
}

// losses says how many acknowledged writes of each kind are lost.
func (r *Report) losses() string {
	text := fmt.Sprintf("%d of %d plain", len(r.Lost), r.Plain)
	if r.Copied > 0 {
		text += fmt.Sprintf(", %d of %d after WAIT 1", len(r.LostCopied), r.Copied)
	}
	return text + fmt.Sprintf(", %d of %d confirmed by all replicas", len(r.LostConfirmed), r.Confirmed)
}

func (r *Report) String() string {
	text := fmt.Sprintf("writes lost: %s; %d operations on registers", r.losses(), r.Operations)
	for _, found := range []struct {
		many int
		what string
	}{
		{len(r.LostConfirmed), "CONFIRMED WRITES LOST"}, {len(r.Twice), "WRITES TWICE"},
		{len(r.Disordered), "WRITES OUT OF ORDER"}, {len(r.Invented), "REFUSED WRITES THERE"}, {len(r.Illegal), "IMPOSSIBLE HISTORIES"},
		{len(r.Overlaps), "TIMES TWO PRIMARIES"}, {len(r.Violations), "WRONG TTLS, POPS OR VALUES"},
	} {
		if found.many > 0 {
			text += fmt.Sprintf("; %d %s", found.many, found.what)
		}
	}
	return text
}

// Broken lists what became of writes against the promises. Writes that not all replicas had confirmed may be lost in a failover.
func (r *Report) Broken() []string {
	var broken []string
	for _, promise := range []struct {
		what  string
		cases []string
	}{
		{"confirmed writes are lost", r.LostConfirmed}, {"writes are there twice", r.Twice}, {"writes are out of order", r.Disordered},
		{"writes are there that were refused", r.Invented}, {"histories are impossible", r.Illegal},
		{"TTLs, pops or values are wrong", r.Violations},
	} {
		if n := len(promise.cases); n > 0 {
			broken = append(broken, fmt.Sprintf("%d %s: %s", n, promise.what, strings.Join(promise.cases[:min(n, 10)], " ")))
		}
	}
	return broken
}

// MustHold fails the test if a promise was broken. That no shard has two primaries at a time is one that servers without a lease do not
// make; there it is only told. After FORCE or TAKEOVER the old primary may serve until its lease expires.
func (r *Report) MustHold() {
	r.c.t.Helper()
	broken := r.Broken()
	if r.c.Synchronous && len(r.Lost) > 0 {
		broken = append(broken, fmt.Sprintf("%d acknowledged writes are lost: %q", len(r.Lost), r.Lost[:min(len(r.Lost), 10)]))
	}
	for _, o := range r.Overlaps {
		r.c.tell("two primaries: %s", o)
		overridden := !r.c.Synchronous && slices.Contains(o.next.node.forced, o.next.epoch) && max(o.reads, o.writes) < r.c.Timeout
		if r.c.Server.Name == ours && !overridden {
			broken = append(broken, "two primaries: "+o.String())
		}
	}
	if len(broken) > 0 {
		r.c.t.Fatalf("%s", strings.Join(broken, "\n"))
	}
}

// FailoverTime kills the primaries at the same time and returns how long it took until each shard took a write again.
func (l *Load) FailoverTime(primaries ...*Node) time.Duration {
	l.c.t.Helper()
	killed := time.Now()
	for _, n := range primaries {
		n.Kill()
	}
	var longest time.Duration
	for _, n := range primaries {
		l.c.until("successor of "+n.Name, func() string {
			at := l.watches[n.Shard.index].successor(n, killed)
			if at.IsZero() {
				return "no other node takes writes"
			}
			longest = max(longest, at.Sub(killed))
			return ""
		})
	}
	return longest
}

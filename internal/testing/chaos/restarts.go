package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// persistence is a node's setting, as directives and their values.
type persistence [][2]string

var (
	noPersistence = persistence{{"appendonly", "no"}, {"save", ""}}
	saveRules     = persistence{{"appendonly", "no"}, {"save", "3600 1"}}
	fsyncAlways   = persistence{{"appendfsync", "always"}, {"appendonly", "yes"}, {"save", ""}}
	persistences  = []persistence{
		noPersistence, saveRules, fsyncAlways,
		{{"appendfsync", "everysec"}, {"appendonly", "yes"}, {"save", "3600 1"}},
		{{"appendfsync", "no"}, {"appendonly", "yes"}, {"save", ""}},
	}
)

// settingsFile is in each node's directory, and holds the directives that change between its starts.
const settingsFile = "settings.conf"

// Restarts kills and restarts whole shards right after a change that outdates their data files. In each round one node
// of the shard is certain to keep its data. The others have any persistence setting, and stale files or none.
type Restarts struct {
	// Checked is the number of acknowledged writes that the last round found.
	Checked int

	c      *Cluster
	rng    *rand.Rand
	ledger *ledger
	stop   func()              // ends the writers
	owed   map[*ledgerPage]int // see ledger.check
}

// changes are what a round does to a shard. Each returns the shards to restart.
var changes = map[string]func(r *Restarts, s, other *Shard) []*Shard{
	"replica migration":         (*Restarts).moveReplica,
	"resharding":                (*Restarts).reshard,
	"resharding without an AOF": (*Restarts).reshardFromSnapshots,
	"promotion":                 (*Restarts).promote,
	"full resynchronization": func(r *Restarts, s, _ *Shard) []*Shard {
		n := s.Replica()
		n.Kill()
		n.RestartEmpty()
		r.c.AwaitWhole()
		return []*Shard{s}
	},
}

// Changes lists the kinds of rounds.
func Changes() []string { return slices.Sorted(maps.Keys(changes)) }

// NewRestarts prepares rounds in a cluster with Plan.Settings and two replicas per primary.
func NewRestarts(c *Cluster, seed uint64) *Restarts {
	return &Restarts{c: c, rng: rand.New(rand.NewPCG(seed, 1)), ledger: newLedger(c)}
}

// Play plays one round. It ends the test if a write is lost, a node does not start, or keys stay where they do not belong.
func (r *Restarts) Play(change string) {
	c := r.c
	c.t.Helper()
	shards := slices.Clone(c.Shards)
	r.rng.Shuffle(len(shards), func(i, j int) { shards[i], shards[j] = shards[j], shards[i] })
	slices.SortStableFunc(shards, func(a, b *Shard) int { return min(len(b.Nodes), 3) - min(len(a.Nodes), 3) })
	c.tell("%s: %s", shards[0], change)
	for _, s := range shards[:2] {
		primary := s.Primary()
		for _, n := range s.Nodes {
			if n == primary {
				r.configure(n, fsyncAlways)
			} else {
				r.configure(n, persistences[r.rng.IntN(len(persistences))])
			}
		}
	}
	r.owed, r.stop = nil, r.ledger.write()
	restart := changes[change](r, shards[0], shards[1])
	c.Wait(0.3 * r.rng.Float64())
	r.restart(restart)
	c.AwaitWhole()
	r.stop()
	r.Checked = r.ledger.check(r.owed)
	r.awaitOwnKeys()
}

// configure gives a running node a setting, also for its next start, and waits until that is in effect.
func (r *Restarts) configure(n *Node, p persistence) {
	p = slices.Concat(persistence{
		{"aof-use-rdb-preamble", r.either("yes", "no")}, {"repl-diskless-load", r.either("disabled", "swapdb")},
		{"rdb-key-save-delay", "0"}, {"rdb-version", "11"},
	}, p)
	for _, d := range p {
		n.Do("CONFIG", "SET", d[0], d[1])
	}
	n.writeSettings(p)
	r.c.tell("%s has %q", n, p)
	r.c.until("AOF of "+n.Name, func() string {
		info := n.Do("INFO", "persistence").Str
		if infoField(info, "aof_rewrite_in_progress") != "0" || infoField(info, "aof_rewrite_scheduled") != "0" {
			return "it is being rewritten"
		}
		return ""
	})
}

// writeSettings sets the directives of the node's next start.
func (n *Node) writeSettings(p persistence) {
	var text string
	for _, d := range p {
		text += d[0] + " " + cmp.Or(d[1], `""`) + "\n"
	}
	n.c.must(os.WriteFile(filepath.Join(n.Dir, settingsFile), []byte(text), 0o644))
}

func (r *Restarts) either(a, b string) string { return []string{a, b}[r.rng.IntN(2)] }

func (r *Restarts) save(n *Node) { r.retry(n, "SAVE") }

// retry repeats a command that a node may refuse for a moment.
func (r *Restarts) retry(n *Node, command ...string) {
	r.c.t.Helper()
	r.c.until(fmt.Sprint(command, " on ", n), func() string {
		if _, err := n.ask(Patience, command...); err != nil {
			return err.Error()
		}
		return ""
	})
}

// moveReplica gives other a replica whose files are those of s, with a greater replication offset than its own.
func (r *Restarts) moveReplica(s, other *Shard) []*Shard {
	mover, from, to := s.Replica(), s.Primary(), other.Primary()
	ahead := to.offset() + 1<<20
	for key := r.ledger.pagesOf(s)[0].key; from.offset() < ahead; {
		from.Do("SET", "{"+key+"}ballast", strings.Repeat("x", 1<<20))
		from.Do("DEL", "{"+key+"}ballast")
	}
	r.c.until("stream on "+mover.Name, func() string {
		if mover.offset() < ahead {
			return "it is behind"
		}
		return ""
	})
	r.save(mover)
	r.c.tell("%s moves to %s", mover, other)
	r.retry(mover, "CLUSTER", "REPLICATE", to.Do("CLUSTER", "MYID").Str)
	s.Nodes = slices.DeleteFunc(s.Nodes, func(n *Node) bool { return n == mover })
	mover.Shard, other.Nodes = other, append(other.Nodes, mover)
	r.c.AwaitWhole()
	return []*Shard{other}
}

func (n *Node) offset() int {
	offset, _ := strconv.Atoi(n.info("master_repl_offset")) // no answer: 0
	return offset
}

// moveSlot starts an atomic migration of a list's slot, if the source has one to spare, and returns that list.
func (r *Restarts) moveSlot(s, to *Shard) *ledgerPage {
	pages := r.ledger.pagesOf(s)
	if len(pages) < 2 {
		return nil
	}
	p := pages[r.rng.IntN(len(pages))]
	r.c.tell("slot %d moves to %s", p.slot(), to)
	slot := strconv.Itoa(int(p.slot()))
	r.retry(s.Primary(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.Primary().Do("CLUSTER", "MYID").Str)
	return p
}

func (r *Restarts) reshard(s, other *Shard) []*Shard {
	heir := other.Replica()
	failsOver := r.rng.IntN(2) == 0
	if failsOver {
		r.configure(heir, fsyncAlways)
		s.Primary().Do("CONFIG", "SET", "rdb-key-save-delay", strconv.Itoa(r.rng.IntN(30_000)))
	}
	if r.moveSlot(s, other); failsOver {
		heir.TakeOver("")
	}
	return [][]*Shard{{s}, {other}, {s, other}}[r.rng.IntN(3)]
}

// reshardFromSnapshots makes the source return to snapshots that have the keys of the slot that it gave away.
func (r *Restarts) reshardFromSnapshots(s, other *Shard) []*Shard {
	r.stop()
	marks := r.ledger.marks()
	for _, n := range s.Nodes {
		r.configure(n, saveRules)
		r.save(n)
	}
	r.stop = r.ledger.write()
	if p := r.moveSlot(s, other); p != nil {
		r.c.until("migration", func() string {
			if r.c.Owner(p.key).Shard != other {
				return "the slot has not moved"
			}
			return ""
		})
	}
	r.owed = map[*ledgerPage]int{}
	for _, p := range r.ledger.pagesOf(s) {
		r.owed[p] = marks[p]
	}
	return []*Shard{s}
}

// promote replaces the primary by a replica that has just had a full resynchronization, and rewrites its AOF slowly.
func (r *Restarts) promote(s, _ *Shard) []*Shard {
	old := s.Primary()
	// With version 10, the primary's RDB cannot be the base of the AOF.
	setting := slices.Concat(fsyncAlways, persistence{{"aof-use-rdb-preamble", "yes"}, {"rdb-version", r.either("10", "11")}})
	for _, n := range s.Nodes {
		if n != old {
			r.configure(n, setting)
			n.Kill()
			n.writeSettings(slices.Concat(setting, persistence{{"rdb-key-save-delay", "1000000"}}))
			n.RestartEmpty()
			n.writeSettings(setting)
		}
	}
	r.c.AwaitWhole()
	if r.rng.IntN(3) == 0 {
		s.Replica().TakeOver("")
	} else {
		old.Kill()
		s.AwaitFailover(old)
	}
	r.c.Wait(0.3)
	return []*Shard{s}
}

// restart kills all nodes of the shards, and starts them again in any order.
func (r *Restarts) restart(shards []*Shard) {
	var primaries, replicas []*Node
	for _, s := range shards {
		primary := s.Primary()
		primaries = append(primaries, primary)
		replicas = append(replicas, slices.DeleteFunc(slices.Clone(s.Nodes), func(n *Node) bool { return n == primary })...)
	}
	all := slices.Concat(primaries, replicas)
	running := slices.DeleteFunc(slices.Clone(all), func(n *Node) bool { return n.silent })
	for _, n := range running { // Kill waits for each exit, and meanwhile a replica without persistence could be elected
		r.c.must(n.Signal(syscall.SIGSTOP))
	}
	for _, n := range running {
		n.Kill()
	}
	r.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, n := range all {
		if slices.Contains(replicas, n) && !n.syncsAlways() && r.rng.IntN(4) == 0 {
			n.RestartEmpty()
		} else {
			n.Restart()
		}
		if r.rng.IntN(4) == 0 {
			r.c.Wait(1.5 * r.rng.Float64())
		}
	}
}

// syncsAlways reports whether the node has appendfsync always. It may be the one that has to keep its data.
func (n *Node) syncsAlways() bool {
	text, err := os.ReadFile(filepath.Join(n.Dir, settingsFile))
	n.c.must(err)
	return strings.Contains(string(text), "appendfsync always")
}

// awaitOwnKeys waits until each node has the lists of its shard as its primary has them, no other keys and no open slot.
func (r *Restarts) awaitOwnKeys() {
	r.c.t.Helper()
	r.c.until("agreement about the keys", func() string {
		for _, s := range r.c.Shards {
			digest, own := s.Primary().Do("DEBUG", "DIGEST").Str, len(r.ledger.pagesOf(s))
			for _, n := range s.Nodes {
				size, err := n.ask(answerTime, "DBSIZE")
				if err != nil || size.Str != strconv.Itoa(own) {
					return fmt.Sprintf("%s has %s keys, and its shard owns %d: %v", n, size.Str, own, err)
				}
				if its, err := n.ask(answerTime, "DEBUG", "DIGEST"); err != nil || its.Str != digest {
					return fmt.Sprintf("%s differs from its primary: %v", n, err)
				}
				if nodes := n.Do("CLUSTER", "NODES").Str; strings.Contains(nodes, "[") {
					return fmt.Sprintf("%s has an open slot:\n%s", n, nodes)
				}
			}
		}
		return ""
	})
}

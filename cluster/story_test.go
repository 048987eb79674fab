package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// Stories are scripts that say what happens to a cluster and what has to come of it, one for
// each situation that clusters get into. They run on the simulation, with several seeds; its
// own checks, such as that no slot has two primaries, hold all the time. A line is a sentence:
//
//	cluster a a1, b b1 ...    nodes of these names; the first of each shard has its slots
//	node d                    one more, by itself
//	set a b DIRECTIVE VALUE   see settings
//	crash a b    start a b [elsewhere]
//	stop a       resume a     as SIGSTOP and SIGCONT
//	cut a b                   these from all others; twice: into three parts, and so on
//	mute a [to b]             what a sends is lost, to everybody or to b, though links stay
//	heal                      ends all cuts
//	fill a       empty a      its disk takes nothing more
//	diverge a1   repair a1    a command of its primary fails; a full resynchronization
//	wipe a                    it has no data at its next start
//	failover a1 [force|takeover]
//	await handover by a       to the moment at which it holds writes back
//	forget d by a    meet d by a    meet nobody by a
//	claim d EPOCH             d says that all slots are its own, with that configEpoch
//	replay                    old news come again
//	wait 5s
//	expect CONDITION          it comes to that, see story_expect_test.go
//	never CONDITION           from here to the end
//
// A line "seed 17 of TestSimulationX" keeps a seed that has found something; the comment says
// what. That test runs it first if SEEDS is set.
const storyFiles = "../testdata/cluster/*.story"

func TestStories(t *testing.T) {
	testrun.Tier2(t)
	files, err := filepath.Glob(storyFiles)
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		t.Run(strings.TrimSuffix(filepath.Base(file), ".story"), func(t *testing.T) {
			t.Parallel()
			seed, only := firstSeed()
			for last := seed + max(seeds()/3, 1); seed <= last; seed++ { // there are many stories
				tell(t, seed, string(text))
				if only {
					return
				}
			}
		})
	}
}

// story is a script on its way.
type story struct {
	*sim
	names  map[string]*simNode
	shards map[string]int // a slot of each, by the name of its first primary
	never  map[string]func() bool
}

func tell(t *testing.T, seed uint64, text string) {
	st := &story{sim: newSim(t, seed, 0), names: map[string]*simNode{}, shards: map[string]int{}, never: map[string]func() bool{}}
	st.dialPeers()
	st.write()
	st.watch()
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		st.logf("--- line %d: %s", i+1, strings.Join(words, " "))
		sentence := sentences[words[0]]
		if sentence == nil {
			st.fatalf("line %d: no sentence begins with %q", i+1, words[0])
		}
		sentence(st, words[1:])
	}
	st.checkEpochs()
}

// watch looks for what must never be.
func (st *story) watch() {
	for _, what := range sortedKeys(st.never) {
		if st.never[what]() {
			st.fatalf("never %s", what)
		}
	}
	st.after(10*time.Millisecond, st.watch)
}

var sentences = map[string]func(st *story, words []string){
	"cluster": (*story).cluster,
	"node":    func(st *story, words []string) { st.names[words[0]] = st.nodes[st.add()] },
	"set": func(st *story, words []string) {
		for _, n := range st.all(words[:len(words)-2]) {
			st.set(n, words[len(words)-2], words[len(words)-1])
		}
	},
	"crash":  each(func(st *story, n *simNode) { st.crash(n.i) }),
	"start":  (*story).starts,
	"stop":   each(func(st *story, n *simNode) { n.paused = st.now + time.Hour }),
	"resume": each(func(st *story, n *simNode) { n.paused = st.now }),
	"cut":    (*story).cuts,
	"mute":   (*story).mutes,
	"heal":   func(st *story, _ []string) { clear(st.cut); clear(st.mute) },
	"failover": func(st *story, words []string) {
		mode := slices.Index([]string{"", "force", "takeover"}, strings.Join(words[1:], " "))
		st.call(st.node(words[0]), func(m *Machine) { st.must(m.Failover(st.now, FailoverMode(mode))) })
	},
	"forget": func(st *story, words []string) {
		id := st.node(words[0]).id()
		st.call(st.node(words[2]), func(m *Machine) { st.must(m.Forget(st.now, id)) })
	},
	"meet": (*story).meets,
	"await": func(st *story, words []string) {
		for n := st.node(words[2]); n.held <= st.now; {
			st.run(time.Millisecond)
		}
	},
	"fill":    each(func(_ *story, n *simNode) { n.full = true }),
	"empty":   each(func(_ *story, n *simNode) { n.full = false }),
	"diverge": each(func(_ *story, n *simNode) { n.diverged = true }),
	"repair":  each(func(_ *story, n *simNode) { n.diverged = false }),
	"wipe":    each(func(_ *story, n *simNode) { n.kept.Offset = 0 }),
	"claim": func(st *story, words []string) {
		epoch, err := strconv.ParseUint(words[1], 10, 64)
		st.must(err)
		st.call(st.node(words[0]), func(m *Machine) { m.claimAll(epoch) })
	},
	"replay": func(st *story, _ []string) {
		for range 20 {
			st.replay()
			st.run(100 * time.Millisecond)
		}
	},
	"wait": func(st *story, words []string) {
		d, err := time.ParseDuration(words[0])
		st.must(err)
		st.run(d)
	},
	"expect": func(st *story, words []string) { st.until(time.Minute, strings.Join(words, " "), st.condition(words)) },
	"never":  func(st *story, words []string) { st.never[strings.Join(words, " ")] = st.condition(words) },
	"seed":   func(st *story, words []string) { require.Contains(st.t, simulations(st.t), "func "+words[2]+"(") },
}

// each makes a sentence about several nodes of one about one.
func each(do func(*story, *simNode)) func(*story, []string) {
	return func(st *story, words []string) {
		for _, n := range st.all(words) {
			do(st, n)
		}
	}
}

func (st *story) node(name string) *simNode {
	n := st.names[name]
	if n == nil {
		st.fatalf("no node is called %q", name)
	}
	return n
}

// all finds nodes by their names; "all" are all.
func (st *story) all(words []string) (nodes []*simNode) {
	if len(words) == 1 && words[0] == "all" {
		return st.nodes
	}
	for _, name := range words {
		nodes = append(nodes, st.node(name))
	}
	return nodes
}

func (st *story) cluster(words []string) {
	var shards [][]int
	for shard := range strings.SplitSeq(strings.Join(words, " "), ",") {
		names := strings.Fields(shard)
		var members []int
		for _, name := range names {
			members = append(members, st.add())
			st.names[name] = st.nodes[len(st.nodes)-1]
		}
		shards = append(shards, members)
	}
	st.createShards(shards)
	for _, members := range shards {
		for name, n := range st.names {
			if n.i == members[0] {
				st.shards[name] = slices.Index(n.m.bound[:], n.m.self)
			}
		}
	}
	st.run(time.Second) // replicas get their data
}

// settings are the directives that a story can set.
func (st *story) set(n *simNode, directive, value string) {
	number, _ := strconv.Atoi(value) // 0 for yes and no
	switch directive {
	case "cluster-replica-no-failover":
		n.cfg.ReplicaNoFailover = value == "yes"
	case "cluster-replica-validity-factor":
		n.cfg.ValidityFactor = number
	case "cluster-node-timeout":
		n.cfg.NodeTimeout = time.Duration(number) * time.Millisecond
	case "cluster-require-full-coverage":
		n.cfg.RequireFullCoverage = value == "yes"
	default:
		st.fatalf("no story sets %s", directive)
	}
	st.call(n, func(m *Machine) { m.Configure(st.now, n.cfg) })
}

// starts: a node that starts elsewhere has another address.
func (st *story) starts(words []string) {
	elsewhere := words[len(words)-1] == "elsewhere"
	if elsewhere {
		words = words[:len(words)-1]
	}
	for _, n := range st.all(words) {
		if elsewhere {
			n.host = strings.Replace(n.host, "10.0.", "10.1.", 1)
			n.port++
		}
		st.start(n.i)
	}
}

func (st *story) cuts(words []string) {
	inside := st.all(words)
	for _, n := range inside {
		for _, o := range st.nodes {
			if !slices.Contains(inside, o) {
				st.setCut(n.i, o.i, true)
			}
		}
	}
}

func (st *story) mutes(words []string) {
	to := st.nodes
	if len(words) > 1 {
		to = st.all(words[2:])
	}
	for _, o := range to {
		st.mute[[2]int{st.node(words[0]).i, o.i}] = true
	}
}

func (st *story) meets(words []string) {
	host, port := "10.9.9.9", 7000
	if words[0] != "nobody" {
		host, port = st.node(words[0]).host, st.node(words[0]).port
	}
	st.call(st.node(words[2]), func(m *Machine) { st.must(m.Meet(st.now, host, port, 0)) })
}

// claimAll is what no command does: a damaged nodes.conf, or a lie.
func (m *Machine) claimAll(epoch uint64) {
	for s := range slots.Count {
		m.bind(slotOf(s), m.self)
	}
	m.epochs.current = epoch
	m.setConfigEpoch(epoch)
}

// keptSeeds are the seeds that stories keep for a test.
func keptSeeds(t *testing.T) (seeds []uint64) {
	files, err := filepath.Glob(storyFiles)
	require.NoError(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); len(words) == 4 && words[0] == "seed" && words[3] == t.Name() {
				seed, err := strconv.ParseUint(words[1], 10, 64)
				require.NoError(t, err, file)
				seeds = append(seeds, seed)
			}
		}
	}
	return seeds
}

// simulations is the source of all tests that run by seeds.
func simulations(t *testing.T) string {
	files, err := filepath.Glob("sim_*_test.go")
	require.NoError(t, err)
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		all.Write(text)
	}
	return all.String()
}

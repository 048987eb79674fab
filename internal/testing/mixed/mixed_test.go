//go:build integration && !race

package mixed

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const (
	connections = 12
	roundTime   = 300 * time.Millisecond
	// longestRun is the time after which a long test continues with new nodes.
	longestRun = 20 * time.Second
)

var setups = []struct {
	name       string
	cluster    bool
	pinned     bool
	loops      int
	ring       string // io-uring
	compressed bool   // every flat value is compressed before each command
}{
	{"standalone-1", false, false, 1, "no", false},
	{"cluster-3", true, false, 3, "no", false},
	{"standalone-3", false, false, 3, "auto", false},
	{"cluster-1", true, false, 1, "auto", false},
	{"pinned-3", true, true, 3, "no", false},
	{"compressed-standalone-3", false, false, 3, "no", true},
	{"compressed-cluster-1", true, false, 1, "no", true},
}

func TestMain(m *testing.M) { testrun.Main(m, 1) }

func settings(t testing.TB) (seed uint64, total time.Duration) {
	var err error
	seed, total = uint64(testrun.Count(1, int(time.Now().Unix()))), time.Duration(testrun.Count(4, 300))*time.Second
	if text := os.Getenv("SEED"); text != "" {
		seed, err = strconv.ParseUint(text, 10, 64)
		require.NoError(t, err, "SEED")
	}
	if text := os.Getenv("MIXEDTIME"); text != "" {
		total, err = time.ParseDuration(text)
		require.NoError(t, err, "MIXEDTIME")
	}
	return seed, total
}

// Each pass through the setups has the next seed, so a failed run can be repeated alone.
func TestMixedCommands(t *testing.T) {
	seed, total := settings(t)
	perSetup := total / time.Duration(len(setups))
	passes := max((perSetup+longestRun-1)/longestRun, 1)
	for pass := range uint64(passes) {
		for i, setup := range setups {
			ok := t.Run(fmt.Sprintf("%s/seed-%d", setup.name, seed+pass), func(t *testing.T) {
				end := time.Now().Add(perSetup / passes)
				n := startNodes(t, setup.cluster, setup.pinned, setup.loops, setup.ring)
				if setup.compressed {
					n.compressAlways()
				}
				run(n, (seed+pass)*uint64(len(setups))+uint64(i), end)
			})
			if !ok {
				return
			}
		}
	}
}

// run alternates load and comparisons until the end. It has at least one round of each style.
func run(n *nodes, seed uint64, end time.Time) {
	clients := make([]*client, connections)
	for i := range clients {
		clients[i] = &client{gen: newGenerator(n.target, seed, uint64(i)), addr: n.primary.Addr, replies: map[string]int{}}
	}
	rounds, verified := 0, 0
	for ; rounds < int(styles) || time.Now().Before(end); rounds++ {
		for _, c := range clients {
			c.gen.style = style(rounds) % styles
		}
		verified += n.verifyDuring(func() { load(n, clients) })
		n.settle()
		n.requireVerified()
		n.compare()
	}
	replies := map[string]int{}
	for _, c := range clients {
		for code, count := range c.replies {
			replies[code] += count
		}
	}
	n.t.Logf("%d rounds; %d verifications under load; replies: %v", rounds, verified, replies)
}

// load runs the clients for one round, and is the watchdog meanwhile.
func load(n *nodes, clients []*client) {
	deadline, done := time.Now().Add(roundTime), make(chan error, len(clients))
	for i, c := range clients {
		go func() {
			if i == 0 && c.gen.oneIn(8) {
				if err := c.send(batch{commands: c.gen.expand(rare)}); err != nil {
					done <- err
					return
				}
			}
			done <- c.run(deadline)
		}()
	}
	watch := time.NewTicker(roundTime / 4)
	defer watch.Stop()
	for running := len(clients); running > 0; {
		select {
		case err := <-done:
			if running--; err != nil {
				n.abort(err)
			}
		case <-watch.C:
			n.checkMemory()
		}
	}
}

func TestEveryCommandIsGeneratedOrExcluded(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := open(t, testserver.Start(t, bin, testserver.Options{}))
	defer s.Close()
	missing := map[string]bool{}
	for _, name := range s.do("COMMAND", "LIST").Elems {
		missing[name.Str] = true
	}
	generated := map[string]bool{}
	for _, f := range append(slices.Clone(families), rare) {
		for _, template := range f.templates {
			for command := range strings.SplitSeq(strings.ToLower(template), " ; ") {
				words := append(strings.Fields(command), "")
				generated[words[0]], generated[words[0]+"|"+words[1]] = true, true
			}
		}
	}
	for _, name := range slices.Concat(slices.Collect(maps.Values(excluded))...) {
		assert.True(t, missing[name] && !generated[name], "%s is excluded, but it is generated or does not exist", name)
		delete(missing, name)
	}
	maps.DeleteFunc(missing, func(name string, _ bool) bool { return generated[name] })
	assert.Empty(t, missing, "add these commands to families or to excluded")
}

// A template that always fails would leave its handler untested.
func TestEveryDataTemplateSucceeds(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := open(t, testserver.Start(t, bin, testserver.Options{Args: commonArgs}))
	defer s.Close()
	s.do("FUNCTION", "LOAD", library)
	g := newGenerator(target{}, 1, 0)
	for _, f := range families {
		if f.kind == "" {
			continue
		}
		failing := map[string]string{}
		for _, template := range f.templates {
			failing[template] = ""
		}
		for try := 0; try < 300 && len(failing) > 0; try++ {
			for _, template := range f.templates {
				if _, open := failing[template]; open && try%10 == 9 { // it may need a key that does not exist
					s.do("FLUSHALL")
				}
				for _, args := range g.expand(family{kind: f.kind, templates: []string{template}}) {
					v, err := s.Do(args...)
					require.NoError(t, err)
					if _, open := failing[template]; open && v.IsError() {
						failing[template] = v.Str
					} else {
						delete(failing, template)
					}
				}
			}
		}
		assert.Empty(t, failing)
	}
}

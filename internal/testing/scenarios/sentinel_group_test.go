//go:build oracle

package scenarios

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

const (
	// specSentinel is the oracle whose Sentinel is the specification.
	specSentinel = "redis72"
	// groupName is the name under which the sentinels monitor the primary.
	groupName    = "mymaster"
	helloChannel = "__sentinel__:hello"
	// longTime, in milliseconds, is longer than any test.
	longTime = "3600000"
)

// testedSentinel is the kind of sentinel under test. SENTINEL=redis72 checks the tests themselves.
var testedSentinel = cmp.Or(os.Getenv("SENTINEL"), ours)

// sentinel is a sentinel process.
type sentinel struct{ *node }

// startSentinel starts a sentinel from a configuration file with these lines.
func startSentinel(t *testing.T, kind string, lines ...string) sentinel {
	t.Helper()
	s := launchSentinel(t, kind, 0, lines)
	s.tune()
	return s
}

// launchSentinel starts a sentinel with the default timers. Port 0 chooses a free port.
func launchSentinel(t *testing.T, kind string, port int, lines []string) sentinel {
	t.Helper()
	// Unlike t.TempDir, this does not fail the test if a script that outlives the sentinel writes to the directory.
	dir, err := os.MkdirTemp("", "sentinel-*")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	options := testserver.Options{Dir: dir, Port: port, Verb: writeSentinelConfig(t, dir, lines), Args: []string{"--sentinel"}}
	s := sentinel{&node{t: t, Server: testserver.Start(t, binary(t, kind), options)}}
	for _, line := range lines {
		if password, ok := strings.CutPrefix(line, "requirepass "); ok {
			s.password = password
		}
	}
	return s
}

func writeSentinelConfig(t *testing.T, dir string, lines []string) (path string) {
	path = filepath.Join(dir, "sentinel.conf")
	require.NoError(t, os.WriteFile(path, []byte("bind 127.0.0.1\n"+strings.Join(lines, "\n")+"\n"), 0o600))
	return path
}

// tune shortens discovery and keeps a loaded machine from causing TILT. The ping period keeps its default, because Redis does not
// promote a replica whose last INFO is older than five ping periods.
func (s sentinel) tune() {
	s.t.Helper()
	s.do("SENTINEL", "DEBUG", "publish-period", "200", "info-period", "1000", "tilt-trigger", longTime, "tilt-period", "1")
}

// restart kills the process and starts that kind of sentinel from the same file.
func (s sentinel) restart(kind string) {
	s.t.Helper()
	s.Crash()
	require.NoError(s.t, s.RestartAs(binary(s.t, kind)))
	s.tune()
}

func (s sentinel) id() string { return s.do("SENTINEL", "MYID").Str }

func (s sentinel) set(options ...string) {
	s.t.Helper()
	s.do(append([]string{"SENTINEL", "SET", groupName}, options...)...)
}

// savedLines returns the sorted "sentinel" lines of the configuration file.
func (s sentinel) savedLines() []string {
	text, err := os.ReadFile(filepath.Join(s.Dir, "sentinel.conf"))
	require.NoError(s.t, err)
	lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !strings.HasPrefix(line, "sentinel ") })
	slices.Sort(lines)
	return lines
}

// replyFields reads a map reply, or its RESP2 form.
func replyFields(v testserver.Value) map[string]string {
	fields := map[string]string{}
	for i := 0; i+1 < len(v.Elems); i += 2 {
		fields[v.Elems[i].Str] = v.Elems[i+1].Str
	}
	return fields
}

// primary is the reply to SENTINEL MASTER.
func (s sentinel) primary() map[string]string {
	s.t.Helper()
	return replyFields(s.do("SENTINEL", "MASTER", groupName))
}

// instances is the reply to SENTINEL REPLICAS or SENTINEL SENTINELS, by port.
func (s sentinel) instances(subcommand string) map[string]map[string]string {
	s.t.Helper()
	byPort := map[string]map[string]string{}
	for _, v := range s.do("SENTINEL", subcommand, groupName).Elems {
		fields := replyFields(v)
		byPort[fields["port"]] = fields
	}
	return byPort
}

// awaitInstances waits until the sentinel has healthy links to the primary and to that many replicas and other sentinels.
func (s sentinel) awaitInstances(replicas, sentinels int) {
	s.t.Helper()
	healthy := func(subcommand, flags string) (n int) {
		for _, fields := range s.instances(subcommand) {
			if fields["flags"] == flags && fields["runid"] != "" && fields["master-link-status"] != "err" {
				n++
			}
		}
		return n
	}
	s.until(fmt.Sprintf("%d replicas and %d other sentinels", replicas, sentinels), func() bool {
		primary := s.primary()
		return primary["flags"] == "master" && primary["runid"] != "" &&
			healthy("REPLICAS", "slave") == replicas && healthy("SENTINELS", "sentinel") == sentinels
	})
}

// failover sends SENTINEL FAILOVER until a failover away from the current primary has ended. On a loaded machine, a replica may not
// be eligible at the first attempt.
func (s sentinel) failover(options ...string) {
	s.t.Helper()
	old := s.primary()["port"]
	s.until("completed failover", func() bool {
		primary := s.primary()
		if primary["port"] == old && primary["failover-state"] == "" {
			reply := s.text(append([]string{"SENTINEL", "FAILOVER", groupName}, options...)...)
			require.Regexp(s.t, "^(OK|NOGOODSLAVE|INPROG)", reply)
		}
		return primary["port"] != old
	})
}

var eventLine = regexp.MustCompile(`(?m)^\d+:X \d\d \w{3} \d{4} [\d:.]{12} ([.*#-] [+-][a-z].*)$`)

// loggedEvents returns the events in the log, each after the mark of its log level.
func (s sentinel) loggedEvents() (events []string) {
	for _, match := range eventLine.FindAllStringSubmatch(s.Log(), -1) {
		events = append(events, match[1])
	}
	return events
}

// subscribe subscribes to all events. The result returns those received so far, as "channel message".
func (s sentinel) subscribe() func() []string {
	c := s.conn()
	_, err := c.Do("PSUBSCRIBE", "*")
	require.NoError(s.t, err)
	c.Timeout = 10 * patience
	var mu sync.Mutex
	var events []string
	go func() {
		for v, err := c.Receive(); err == nil && len(v.Elems) == 4; v, err = c.Receive() {
			mu.Lock()
			events = append(events, v.Elems[2].Str+" "+v.Elems[3].Str)
			mu.Unlock()
		}
	}()
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(events)
	}
}

// monitorLines monitor the primary at that port. No instance is considered down until a test shortens down-after-milliseconds, so
// that a loaded machine causes no failover.
func monitorLines(port string, quorum int, more ...string) []string {
	return append([]string{
		fmt.Sprintf("sentinel monitor %s 127.0.0.1 %s %d", groupName, port, quorum),
		"sentinel down-after-milliseconds " + groupName + " " + longTime,
		"sentinel failover-timeout " + groupName + " 10000",
	}, more...)
}

// sentinelGroup is a primary, its replicas and their sentinels.
type sentinelGroup struct {
	t         *testing.T
	primary   *node
	replicas  []*node
	sentinels []sentinel
}

// startGroup starts a primary and its replicas, and waits until they are synchronized. Only the first replica may be
// promoted, so that a stall of its process cannot change the outcome.
func startGroup(t *testing.T, kind string, replicas int, args ...string) *sentinelGroup {
	bin := binary(t, kind)
	args = append([]string{"--hz", "10"}, args...)
	g := &sentinelGroup{t: t, primary: start(t, bin, args...)}
	for i := range replicas {
		own := []string{"--replicaof", "127.0.0.1", g.primary.port(), "--replica-priority", strconv.Itoa(max(1-i, 0))}
		g.replicas = append(g.replicas, start(t, bin, append(own, args...)...))
	}
	for _, r := range g.replicas {
		r.await("master_link_status", "up")
	}
	return g
}

// monitor starts sentinels of these kinds and waits until they know each other. The first one needs the agreement of all. The others
// vote but never reach their quorum, so only the first can become the leader.
func (g *sentinelGroup) monitor(kinds []string, lines ...string) (leader sentinel) {
	g.t.Helper()
	for i, kind := range kinds {
		g.sentinels = append(g.sentinels, startSentinel(g.t, kind, monitorLines(g.primary.port(), len(kinds)+i, lines...)...))
	}
	for _, s := range g.sentinels {
		s.awaitInstances(len(g.replicas), len(kinds)-1)
	}
	return g.sentinels[0]
}

// monitorAlone starts a single sentinel of the kind under test.
func (g *sentinelGroup) monitorAlone(lines ...string) sentinel {
	g.t.Helper()
	return g.monitor([]string{testedSentinel}, lines...)
}

// killPrimary kills the primary and lets the sentinels detect it.
func (g *sentinelGroup) killPrimary() {
	g.primary.Crash()
	for _, s := range g.sentinels {
		s.set("down-after-milliseconds", "1000")
	}
}

// awaitPrimary waits until all sentinels report the node as the primary and the other replicas replicate it.
func (g *sentinelGroup) awaitPrimary(promoted *node) {
	g.t.Helper()
	for _, s := range g.sentinels {
		s.until("switch to port "+promoted.port(), func() bool { return s.primary()["port"] == promoted.port() })
		s.set("down-after-milliseconds", longTime)
	}
	promoted.await("role", "master")
	for _, r := range g.replicas {
		if r != promoted {
			r.awaitReplicaOf(promoted)
		}
	}
}

func (n *node) awaitReplicaOf(primary *node) {
	n.t.Helper()
	n.await("master_port", primary.port())
	n.await("master_link_status", "up")
}

// inParallel runs the test once for each name.
func inParallel(t *testing.T, names []string, test func(t *testing.T, name string)) {
	t.Parallel()
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, name)
		})
	}
}

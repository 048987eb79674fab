//go:build clients

package clients

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

const (
	// These stand for a change while a client connects, and between two changes. Errors during startup do not count.
	startup, preparation = "startup", "preparation"
	// afterChange still counts for a change. Lettuce and Redisson refresh their slot maps at most every five seconds.
	afterChange = 6 * time.Second
	// A workload then has this long to resume. The second limit is for one that clientFaults expects to stall.
	stallLimit, knownStallLimit = 30 * time.Second, 3 * time.Second
)

var changes = []struct {
	name          string
	prepare, make func(*maintained)
}{
	{"failover", nil, (*maintained).failOver},
	{"SIGTERM", nil, (*maintained).terminatePrimary},
	{"rolling restart", nil, (*maintained).restartAll},
	{"scale-out", nil, (*maintained).scaleOut},
	{"scale-in", nil, (*maintained).scaleIn},
	{"seed removal", (*maintained).promoteSeed, (*maintained).replaceSeed},
	{"region switch", (*maintained).addRegion, (*maintained).switchRegions},
}

// clientFaults are the findings that a client causes itself. Each also occurs with Valkey. All fields but the first are
// regular expressions.
var clientFaults = []struct{ client, workload, change, text string }{
	// MultiNodePipelineBase.sync stores each reply as it is, and follows no redirection.
	{"Jedis", "pipeline", ".*", `.*JedisMovedDataException: MOVED N N`},
	// Jedis does not test a connection from its pool, so it may have one from before the restart of a promoted node.
	// It also returns a sharded subscriber's connection to the pool after the sunsubscribe with which a departing node
	// closes it. On another connection, that pipeline would get MOVED. MultiNodePipelineBase.sync only logs the error,
	// and leaves the replies unset.
	{"Jedis", "pipeline", "SIGTERM|scale-in|" + afterRestart,
		`java.lang.IllegalStateException: Please close pipeline .*`},

	// Until its next scan, Redisson sends a redirected write over a connection from the pool of the former replica
	// (MasterSlaveEntry.redirectedConnectionWriteOp). RedisExecutor.release returns that to the primary's pool, which
	// ignores it. After 64 writes the first pool is empty.
	{"Redisson", ".*", withFailover, `.*RedisTimeoutException: Unable to acquire connection!.*redirect=MOVED.*`},
	// RedisExecutor.getEntry follows a MOVED only to a node that a scan has found, and its retries can end before that.
	{"Redisson", ".*", "scale-out|" + preparation, `.*RedisNodeNotFoundException: .*redirect=MOVED.*`},
	// When a scan finds the promotion, ClientConnectionsEntry.nodeDown closes the connections of that pool, also one on
	// which a reply is under way. After its response timeout, it sends a batch again, and fails a single
	// write. The "!" in the error marks a closed connection, so a node that does not reply still fails the test.
	{"Redisson", "worker", withFailover, lost},
	{"Redisson", "pipeline", withFailover, doubled},
	{"Redisson", "counter|producer", withFailover, `.*RedisResponseTimeoutException: .* L:/N ! R:.*`},
	// CommandPubSubDecoder.decodeResult looks for the command of the SUNSUBSCRIBE that a node sends when a slot has
	// migrated. It finds none, and tells no listener.
	{"Redisson", "ssubscriber", "scale-out|scale-in", stalled},
	// A read can hold the reply to Redisson's PING, a message, and part of the next one. CommandDecoder.decode then
	// starts again at that part, and skips it as the reply to the finished PING. This needs no change in the cluster.
	{"Redisson", "s?subscriber", ".*", skipped},

	// With TLS, connCheck does not test a connection from the pool. Those from before the restart of a promoted node
	// use up the four attempts of ClusterClient.process, which alternates between the two nodes.
	{"go-redis", ".*", afterRestart, `EOF|MOVED N N`},

	// RedisClusterSlots.#discover destroys the connection to a node that is no longer a primary, with the commands in
	// flight.
	{"node-redis", ".*", withFailover + "|scale-in", `DisconnectsClientError: Disconnects client`},
}

const (
	// afterRestart matches the changes that promote a node which has been restarted.
	afterRestart = "rolling restart|seed removal|" + preparation
	// withFailover matches all changes that promote a node.
	withFailover = "failover|SIGTERM|region switch|" + afterRestart
)

func (f finding) isClientFault() bool {
	matches := func(pattern, text string) bool { return regexp.MustCompile("^(" + pattern + ")$").MatchString(text) }
	for _, known := range clientFaults {
		if f.client == known.client && matches(known.workload, f.workload) && matches(known.change, f.change) &&
			matches(known.text, f.text) {
			return true
		}
	}
	return false
}

// TestMaintenance takes seven clients with default settings through planned changes. None may lose or double a write
// or a job, get an error, or miss a message without notice.
func TestMaintenance(t *testing.T) {
	testrun.Tier3(t)
	env := buildMaintenanceClients(t)
	for _, setup := range []string{defaultSetup, initSetup} {
		t.Run(setup, func(t *testing.T) {
			v := maintain(t, setup, env)
			for f, count := range v.findings {
				if !f.isClientFault() {
					t.Errorf("%s: the %s of %s, %d times: %s", f.change, f.workload, f.client, count, f.text)
				}
			}
		})
	}
}

// BenchmarkMaintenance prints the results of TestMaintenance and those of Valkey as Markdown.
func BenchmarkMaintenance(b *testing.B) {
	env := buildMaintenanceClients(b)
	for _, setup := range []string{defaultSetup, initSetup, valkeySetup} {
		b.Run(setup, func(b *testing.B) {
			for b.Loop() {
				maintain(b, setup, env)
			}
		})
	}
}

// maintain makes the changes that match $CHANGES, one after the other, on one cluster, and prints the results. The
// nodes' files and the programs' output stay in a new directory if the test fails, or if $KEEP_LOGS names its parent.
func maintain(t testing.TB, setup string, env []string) *verdict {
	parent := os.Getenv("KEEP_LOGS")
	dir, err := os.MkdirTemp(parent, setup+"-")
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() || parent != "" {
			t.Log("the logs are in", dir)
		} else {
			require.NoError(t, os.RemoveAll(dir))
		}
	})
	c := startMaintained(t, setup, dir)
	a := &applications{cluster: c, env: slices.Concat(env, c.trust()), verdict: newVerdict()}
	a.programs = make([]*program, len(maintenanceClients))
	defer func() { // also if a change has failed
		for i := range a.programs {
			a.finish(i)
		}
		fmt.Printf("\n## %s\n%s\n", setup, a.verdict.markdown())
	}()
	selected := regexp.MustCompile(os.Getenv("CHANGES"))
	for _, change := range changes {
		if !selected.MatchString(change.name) || setup == valkeySetup && change.name == "region switch" {
			continue
		}
		a.startMissing()
		if change.name == "scale-in" && !selected.MatchString("scale-out") {
			a.during(preparation, (*maintained).scaleOut)
		}
		if change.prepare != nil {
			a.during(preparation, change.prepare)
		}
		a.during(change.name, change.make)
	}
	return a.verdict
}

// applications are the programs on one cluster.
type applications struct {
	cluster  *maintained
	env      []string
	programs []*program // in the order of maintenanceClients; nil for one that is not running
	verdict  *verdict
}

// startMissing starts the programs that are not running, and waits until all their workloads run.
func (a *applications) startMissing() {
	c := a.cluster
	for i, client := range maintenanceClients {
		if a.programs[i] == nil {
			a.programs[i] = startProgram(c, client.name, client.command, c.url(), c.dir, a.env)
			behind := a.programs[i].behind()
			poll.Passes(c, func(t *poll.Attempt) { require.Empty(t, behind()) }, client.name+" to start")
		}
	}
}

// during makes a change, and waits for the workloads. It ends a program that has stalled, so that the next change has
// a new one.
func (a *applications) during(change string, step func(*maintained)) {
	a.startMissing()
	a.cluster.Log(time.Now().Format("15:04:05.000"), change)
	for _, p := range a.programs {
		p.begin(change)
	}
	step(a.cluster)
	a.cluster.awaitHealthy()
	time.Sleep(afterChange)
	var behind []func() []stream
	for _, p := range a.programs {
		behind = append(behind, p.behind())
	}
	began := time.Now()
	for i, p := range a.programs {
		mayResume := func(s stream) bool {
			if (finding{cell{change, p.client}, s.workload, stalled}).isClientFault() {
				return time.Since(began) < knownStallLimit
			}
			return time.Since(began) < stallLimit
		}
		for slices.ContainsFunc(behind[i](), mayResume) {
			time.Sleep(50 * time.Millisecond)
		}
	}
	for i, p := range a.programs {
		streams := behind[i]()
		for _, s := range streams {
			// A receiver has nothing to do while its sender is stalled.
			if s == s.sender() || !slices.Contains(streams, s.sender()) {
				a.verdict.add(p.client, result{stream: s, change: change}, stalled, 1)
			}
		}
		p.begin(preparation)
		if len(streams) > 0 {
			a.finish(i)
		}
	}
}

func (a *applications) finish(i int) {
	if p := a.programs[i]; p != nil {
		p.stop()
		a.verdict.judge(p.client, p.results)
		a.programs[i] = nil
	}
}

// markdown returns a table for each measure, and one with the findings.
func (v *verdict) markdown() string {
	var out strings.Builder
	row := func(cells ...string) { fmt.Fprintf(&out, "| %s |\n", strings.Join(cells, " | ")) }
	heading := func(cells ...string) {
		out.WriteString("\n")
		row(cells...)
		row(slices.Repeat([]string{"---"}, len(cells))...)
	}
	table := func(title string, value func(cell) any) {
		titles := []string{title}
		for _, client := range maintenanceClients {
			titles = append(titles, client.name)
		}
		heading(titles...)
		for _, change := range changes {
			cells, ran := []string{change.name}, false
			for _, client := range maintenanceClients {
				c := cell{change.name, client.name}
				cells, ran = append(cells, fmt.Sprint(value(c))), ran || v.commands[c] > 0
			}
			if ran {
				row(cells...)
			}
		}
	}
	failed := map[cell]int{}
	for f, count := range v.findings {
		if !slices.Contains([]string{lost, doubled, missed, skipped, stalled}, f.text) {
			failed[f.cell] += count
		}
	}
	table("Commands", func(c cell) any { return v.commands[c] })
	table("Failed commands", func(c cell) any { return failed[c] })
	table("Longest wait (ms)", func(c cell) any { return v.wait[c].Milliseconds() })
	table("Longest delay of a job (ms)", func(c cell) any { return v.jobDelay[c].Milliseconds() })

	heading("Client", "Workload", "Change", "Count", "Finding", "Client's fault")
	for _, f := range slices.SortedFunc(maps.Keys(v.findings), func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.client, b.client), cmp.Compare(a.workload, b.workload),
			cmp.Compare(a.change, b.change), cmp.Compare(a.text, b.text))
	}) {
		row(f.client, f.workload, f.change, fmt.Sprint(v.findings[f]), f.text, fmt.Sprint(f.isClientFault()))
	}
	return out.String()
}

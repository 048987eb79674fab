//go:build clients

package clients

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// The C1 compiler and the serial collector leave more CPU time to the other processes.
const smallJVM = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

// maintenanceClients are the programs in testdata/maintenance. Each uses its client with default settings, and never
// repeats a command. Its arguments are the URL of one seed, and key prefixes. It runs each workload for each prefix
// until its standard input ends, and prints a line for each result:
//
//	WORKLOAD PREFIX NUMBER MILLISECONDS [ERROR]
//
// The number is the reply of INCR, or the job or message that was sent or received. A subscriber prints as an error
// whatever tells an application that its subscription was interrupted. It subscribes again only if the client
// has told it that the subscription has ended, and does not renew that itself.
var maintenanceClients = []struct{ name, command string }{
	{"redis-py", `$PYTHON redis_py.py`},
	{"Jedis", smallJVM + ` -cp "$JARS:$BUILT" JedisWorkloads`},
	{"Lettuce", smallJVM + ` -cp "$JARS:$BUILT" LettuceWorkloads`},
	{"Redisson", smallJVM + ` -cp "$REDISSON/*:$BUILT" RedissonWorkloads`},
	{"go-redis", `$BUILT/goredis`},
	{"ioredis", `node ioredis.js`},
	{"node-redis", `node node-redis.js`},
}

// senderOf has all workloads, each with the one whose numbers it reports.
var senderOf = map[string]string{
	"counter": "counter", "pipeline": "pipeline",
	"producer": "producer", "worker": "producer",
	"publisher": "publisher", "subscriber": "publisher",
	"spublisher": "spublisher", "ssubscriber": "spublisher",
}

// maintenanceTags has a hash tag in the middle of each of three shards, and one that a scale-out migrates.
var maintenanceTags = []string{tagOf(2730), tagOf(8190), tagOf(13650), tagOf(100)}

func tagOf(slot int) string {
	for i := 0; ; i++ {
		if tag := fmt.Sprintf("{%d}", i); int(slots.Of([]byte(tag))) == slot {
			return tag
		}
	}
}

func maintenanceShell(line string, env []string, args ...string) *exec.Cmd {
	cmd := shell("", line, env, args...)
	cmd.Dir = filepath.Join("testdata", "maintenance")
	return cmd
}

// buildMaintenanceClients returns the environment of the programs.
func buildMaintenanceClients(t testing.TB) []string {
	env := append(matrixEnv(t), "REDISSON="+redisson.prepare(t), "BUILT="+t.TempDir())
	for _, cmd := range []*exec.Cmd{
		shell("node", installModules, env),
		maintenanceShell(`javac -cp "$JARS:$REDISSON/*" -d "$BUILT" *.java`, env),
		maintenanceShell(`go build -buildvcs=false -o "$BUILT" ./goredis`, env),
	} {
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	return env
}

// stream is one workload on one prefix.
type stream struct{ workload, prefix string }

func (s stream) sender() stream { return stream{senderOf[s.workload], s.prefix} }

// result is a line that a program has printed.
type result struct {
	stream
	number int
	wait   time.Duration
	err    string
	at     time.Time
	change string // during which it arrived
}

// program is one run of one of maintenanceClients.
type program struct {
	client   string
	prefixes []string
	stop     func()

	mu      sync.Mutex
	change  string
	results map[stream][]result
	highest map[stream]int
}

// startProgram gives the program keys of its own, and a log in dir with everything that it prints.
func startProgram(t testing.TB, client, command, url, dir string, env []string) *program {
	log, err := os.CreateTemp(dir, client+"-*.log")
	require.NoError(t, err)
	p := &program{client: client, change: startup, results: map[stream][]result{}, highest: map[stream]int{}}
	for _, tag := range maintenanceTags {
		p.prefixes = append(p.prefixes, tag+strings.TrimSuffix(filepath.Base(log.Name()), "log"))
	}
	cmd := maintenanceShell("exec "+command+` "$@"`, env, append([]string{url}, p.prefixes...)...)
	cmd.Stderr = log
	_, err = cmd.StdinPipe() // It closes if this process dies.
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			fmt.Fprintln(log, time.Now().Format("15:04:05.000"), lines.Text())
			if err := p.record(lines.Text()); err != nil {
				t.Errorf("%s printed %q: %v", client, lines.Text(), err)
			}
		}
	})
	p.stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // It fails only if the program has crashed, which stalls its workloads.
		reader.Wait()
		_ = cmd.Wait()
		log.Close()
	})
	t.Cleanup(p.stop)
	return p
}

func (p *program) record(line string) error {
	r := result{at: time.Now()}
	var ms int
	if _, err := fmt.Sscan(line, &r.workload, &r.prefix, &r.number, &ms); err != nil {
		return err
	}
	r.wait = time.Duration(ms) * time.Millisecond
	r.err = strings.Join(strings.Fields(line)[4:], " ")
	p.mu.Lock()
	defer p.mu.Unlock()
	r.change = p.change
	p.results[r.stream] = append(p.results[r.stream], r)
	p.highest[r.stream] = max(p.highest[r.stream], r.number)
	return nil
}

// begin attributes the following results to a change.
func (p *program) begin(change string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.change = change
}

// behind returns a function that lists the streams which have not yet completed a command sent after this call.
func (p *program) behind() func() []stream {
	p.mu.Lock()
	defer p.mu.Unlock()
	goals := map[stream]int{}
	for workload := range senderOf {
		for _, prefix := range p.prefixes {
			s := stream{workload, prefix}
			goals[s] = p.highest[s.sender()] + 2 // The next one may be in flight.
		}
	}
	return func() (streams []stream) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for s, goal := range goals {
			if p.highest[s] < goal {
				streams = append(streams, s)
			}
		}
		return streams
	}
}

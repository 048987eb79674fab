//go:build oracle

package chaos

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/store"
	"clusternode/slots"
)

// archiveDisasters is a cluster that loses data, and an operator who types what the tools print.
type archiveDisasters struct {
	t      *testing.T
	c      *Cluster
	at     store.Location
	rng    *rand.Rand
	data   map[string]string
	points map[string]map[string]string // the data by time
}

const (
	disasterKeys  = 30
	disasterValue = 400 << 10 // so that they can fill a target
)

func playArchiveDisasters(t *testing.T, at store.Location, seed uint64) {
	c := Start(t, Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: 3 * time.Second, Args: []string{
		"--appendonly", "yes", "--cluster-allow-replica-migration", "no", "--archive-url", at.URL, "--archive-endpoint", at.Endpoint, "--archive-max-delay", "200ms",
	}})
	d := &archiveDisasters{t: t, c: c, at: at, rng: rand.New(rand.NewPCG(seed, 2)), data: map[string]string{}, points: map[string]map[string]string{}}
	for i := range disasterKeys {
		d.data[strconv.Itoa(i)] = ""
		d.set(strconv.Itoa(i), disasterValue, "")
	}
	d.write()
	d.restoreVolumes()
	d.loseShard(c.Shards[d.rng.IntN(len(c.Shards))])
	c.destroy()

	target := Start(t, Plan{Server: server(t), Primaries: 1, Timeout: Patience})
	policies := []string{"allkeys-lru", "noeviction"}
	for at, want := range d.points {
		target.Nodes[0].Do("FLUSHALL")
		restore := fmt.Sprintf("clusternode cluster restore %s --from %s --s3-endpoint %s --at %s", target.Nodes[0].Addr, d.at.URL, d.at.Endpoint, at)
		if len(policies) > 0 {
			restore, policies = d.fillTarget(target.Nodes[0], policies[0], restore), policies[1:]
		}
		d.succeed(restore)
		require.Equal(t, want, d.read(target), at)
	}
}

func (d *archiveDisasters) set(key string, offset int, value string) {
	d.c.until("write", func() string {
		if _, err := d.c.Owner(key).ask(answerTime, "SETRANGE", key, strconv.Itoa(offset), fmt.Sprintf("%-20s", value)); err != nil {
			return err.Error()
		}
		return ""
	})
}

func (d *archiveDisasters) read(c *Cluster) map[string]string {
	data := map[string]string{}
	for key := range d.data {
		data[key] = strings.TrimSpace(c.Owner(key).Do("GETRANGE", key, "0", "19").Str)
	}
	return data
}

// write changes all keys, and notes a restore point with that data.
func (d *archiveDisasters) write() {
	d.awaitUploads()
	for key := range d.data {
		d.data[key] = fmt.Sprint(key, " in round ", len(d.points))
		d.set(key, 0, d.data[key])
	}
	d.awaitUploads()
	d.points[catalog.FormatTime(time.Now())] = maps.Clone(d.data)
	for key := range d.data { // a segment must follow that time
		d.set(key, 0, d.data[key])
	}
	d.awaitUploads()
}

func (d *archiveDisasters) awaitUploads() {
	now := time.Now()
	for key := range d.data {
		d.c.awaitRestorePoint(now, func() *Node { return d.c.Owner(key) })
	}
}

// restoreVolumes takes all nodes back to before a migration, and repeats that with the same epochs.
func (d *archiveDisasters) restoreVolumes() {
	c, snapshots := d.c, d.t.TempDir()
	restartAll := func(whileDown func(n *Node, snapshot string)) {
		for _, n := range c.Nodes {
			n.Kill()
		}
		for _, n := range c.Nodes {
			whileDown(n, snapshots+"/"+n.Name)
		}
		for _, n := range c.Nodes {
			n.Restart()
		}
		c.AwaitWhole()
	}
	slot := slots.Of([]byte(strconv.Itoa(d.rng.IntN(disasterKeys))))
	migrate := func() {
		c.MigrateSlot(slot, c.after(slot))
		c.AwaitWhole()
		d.write()
	}
	saved := maps.Clone(d.data)
	restartAll(func(n *Node, snapshot string) { c.must(os.CopyFS(snapshot, os.DirFS(n.Dir))) })
	migrate()
	c.tell("all volumes are restored")
	restartAll(func(n *Node, snapshot string) {
		c.must(os.Rename(n.Dir, n.Dir+"-abandoned"))
		c.must(os.CopyFS(n.Dir, os.DirFS(snapshot)))
	})
	require.Equal(d.t, saved, d.read(c))
	d.write()
	migrate()
}

func (d *archiveDisasters) loseShard(s *Shard) {
	survivor := d.c.Shards[(s.index+1)%len(d.c.Shards)].Primary()
	for _, n := range s.Nodes {
		n.Kill()
	}
	var advice string
	d.c.until("advice", func() string {
		advice, _ = d.shell("clusternode cluster check " + survivor.Addr)
		if !strings.Contains(advice, "--fix-with-unreachable-primaries") {
			return advice
		}
		return ""
	})
	advice, _ = d.shell(d.printed(advice, "fix .*--fix-with-unreachable-primaries") + " --yes") // the dead nodes remain a problem
	d.succeed(d.printed(advice, "restore"))
	require.Equal(d.t, d.data, d.read(d.c))
	d.write()
}

// fillTarget lets a restore fail for lack of memory, makes room, and returns the command that it has printed.
func (d *archiveDisasters) fillTarget(n *Node, policy, restore string) string {
	used, err := strconv.Atoi(infoField(n.Do("INFO", "memory").Str, "used_memory"))
	require.NoError(d.t, err)
	n.Do("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", strconv.Itoa(used+disasterKeys*disasterValue/3))
	defer n.Do("CONFIG", "SET", "maxmemory", "0")
	out, err := d.shell(restore + " --dry-run")
	require.Error(d.t, err, out)
	require.Contains(d.t, out, "maxmemory")
	require.Equal(d.t, "0", n.Do("DBSIZE").Str)
	out, err = d.shell(restore + " --yes")
	require.Error(d.t, err, out)
	return d.printed(out, "restore")
}

func (d *archiveDisasters) printed(out, subcommand string) string {
	found := regexp.MustCompile(`(?m)^\s*(clusternode cluster ` + subcommand + `.*)$`).FindStringSubmatch(out)
	require.NotNil(d.t, found, out)
	return found[1]
}

// succeed confirms with --yes, because there is no terminal.
func (d *archiveDisasters) succeed(command string) {
	out, err := d.shell(command + " --yes")
	require.NoError(d.t, err, out)
}

func (d *archiveDisasters) shell(command string) (string, error) {
	d.c.tell("$ %s", command)
	out, err := exec.Command("sh", "-c", `clusternode() { "$0" "$@"; }; `+command, d.c.Server.Path).CombinedOutput()
	return string(out), err
}

//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// everysecLoss is the most that `appendfsync everysec` may lose, of what was acknowledged. A second is what it promises; a write
// is put off for a second more while the disk is busy, and the rest is for a busy machine.
const everysecLoss = 4 * time.Second

// killedBackground are keys that nobody writes to, so that a rewrite lasts.
const killedBackground = 3000

// killsPerChapter is after how many kills the clients begin with empty books.
const killsPerChapter = 30

// TestAOFKilled kills a server at random moments while several clients write, while the file is rewritten and while it is loaded.
// With `always` every acknowledged write is there after the restart, with `everysec` all but those of the last moment, and there
// is never a hole. $KILLS says how often; the table at the end needs -v.
//
// A kill takes the process, not the power: what a disk loses is for the tests of package aof.
func TestAOFKilled(t *testing.T) {
	t.Parallel()
	kills := envNumber(t, "KILLS", testrun.Count(12, 20))
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		table := &killTable{}
		t.Run("kills", func(t *testing.T) {
			for _, fsync := range []string{"always", "everysec"} {
				for _, rewriting := range []bool{false, true} {
					k := killer{row: table.row(fsync, rewriting), rng: rand.New(rand.NewPCG(uint64(envNumber(t, "SEED", 72)), uint64(len(table.rows))))}
					t.Run(k.row.name(), func(t *testing.T) {
						t.Parallel()
						k.run(t, bin, max(kills/4, 1))
					})
				}
			}
		})
		t.Logf("%s:\n%s", bin.Name, table)
	})
}

// killer kills one server again and again.
type killer struct {
	row *killRow
	rng *rand.Rand
}

func (k *killer) run(t *testing.T, bin testserver.Binary, kills int) {
	args := []string{"--appendfsync", k.row.fsync, "--rdb-key-save-delay", "30", "--auto-aof-rewrite-percentage", "0"}
	n := startLogged(t, bin, "", args...)
	fill(t, n, mixed{keys: killedBackground})
	background := n.digest()
	l := newLedger(t, 2)
	for round := range kills {
		begun := time.Now()
		wait := l.write(n, nil)
		k.pause(round)
		if k.row.rewriting {
			_, _ = n.ask("BGREWRITEAOF") // the one of the last pause may still run
			time.Sleep(time.Duration(k.rng.IntN(150)) * time.Millisecond)
		}
		n.Crash()
		took := time.Since(begun)
		wait()
		if k.rng.IntN(4) == 0 {
			k.killAtStart(t, n, args)
		}
		n.comesBack()
		lost := l.compare(n)
		k.row.add(lost, took)
		if k.row.fsync == "always" {
			require.Zero(t, lost.lost, "acknowledged writes are gone")
		}
		require.Less(t, lost.age, everysecLoss)
		if round%killsPerChapter == killsPerChapter-1 {
			l.erase(n)
			n.rewrites()
		}
	}
	require.Positive(t, k.row.acked)
	l.erase(n)
	require.Equal(t, background, n.digest(), "keys that nobody wrote to have changed")
}

// pause is how long the clients write: moments as a rule, and once in a while long enough to lose too much.
func (k *killer) pause(round int) {
	if k.row.fsync == "everysec" && (round == 1 || k.rng.IntN(50) == 0) {
		time.Sleep(everysecLoss + time.Second)
		return
	}
	time.Sleep(time.Duration(k.rng.IntN(300)) * time.Millisecond)
}

// killAtStart starts the server and kills it before it may be ready.
func (k *killer) killAtStart(t *testing.T, n *node, args []string) {
	cmd := exec.Command(n.Binary.Path, append([]string{"--port", n.port(), "--dir", n.Dir, "--appendonly", "yes", "--save", ""}, args...)...)
	cmd.Dir = n.Dir
	require.NoError(t, cmd.Start())
	time.Sleep(time.Duration(k.rng.IntN(60)) * time.Millisecond)
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // killed
}

// killTable is what all kills of a server have cost.
type killTable struct{ rows []*killRow }

type killRow struct {
	fsync       string
	rewriting   bool
	kills       int
	acked, lost int
	age         time.Duration // of the oldest write that was lost
	load        time.Duration // how long clients wrote
}

func (k *killTable) row(fsync string, rewriting bool) *killRow {
	r := &killRow{fsync: fsync, rewriting: rewriting}
	k.rows = append(k.rows, r)
	return r
}

func (r *killRow) name() string {
	if r.rewriting {
		return r.fsync + " while rewriting"
	}
	return r.fsync
}

func (r *killRow) add(l loss, took time.Duration) {
	r.kills++
	r.acked += l.acked
	r.lost += l.lost
	r.age = max(r.age, l.age)
	r.load += took
}

func (k *killTable) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-26s %6s %10s %8s %10s %8s", "appendfsync", "kills", "acked", "lost", "oldest", "load")
	for _, r := range k.rows {
		fmt.Fprintf(&b, "\n%-26s %6d %10d %8d %10s %8s", r.name(), r.kills, r.acked, r.lost, r.age.Round(time.Millisecond), r.load.Round(time.Second))
	}
	return b.String()
}

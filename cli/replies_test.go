package cli

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestUnexpectedReplies replaces the reply to each command that a subcommand sends. The subcommand must not panic,
// print a password or pass on a terminal control sequence.
func TestUnexpectedReplies(t *testing.T) {
	testrun.Tier3(t)
	replies := []string{
		disconnect, "$-1\r\n", "*2\r\n*0\r\n*1\r\n:-1\r\n", bulk("\x1b[2J\xff"), "-NOPERM \x1b[2J\xff\r\n",
		"-ERR unknown command 'AUTH', with args beginning with: 'hunter2' \r\n",
	}
	if testing.Short() {
		replies = replies[:2]
	}
	for _, line := range []string{
		"check $0", "info $0", "events $0", "watch $0 --count 1", "call $0 PING", "call --json $0 PING", "create $3", "add-node $3 $0",
		"del-node $0 $2", "reshard $0 --from $0 --to $1 --slots 1", "rebalance $0 --by memory --dry-run", "fix $0",
		"import $0 --from $3", "backup $0 --to $dir", "restore $0 --from ../testdata/rdb/redis7.rdb", "failover $2",
		"set-timeout $0 1000",
	} {
		t.Run(strings.Fields(line)[0], func(t *testing.T) {
			t.Parallel()
			m := newMockCluster(t)
			play := func(target, reply string) map[string]int {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				sent := map[string]int{}
				defer m.intercept(nil)
				m.intercept(func(command string) string {
					sent[command]++
					// The mock never converges, so interrupt a subcommand that polls it or has lost its connection.
					if sent["CLUSTER NODES"] > 6 || sent["CLUSTER INFO"] > 3 || sent["CLUSTER FAILOVER"] > 0 || command == target && reply == disconnect {
						cancel()
					}
					if command == target && sent[command] == 1 {
						return reply
					}
					return ""
				})
				expand := strings.NewReplacer("$0", m.addrs[0], "$1", m.addrs[1], "$2", m.addrs[2], "$3", m.addrs[3], "$dir", t.TempDir())
				var out bytes.Buffer
				status := Run(ctx, strings.Fields("--yes -a hunter2 "+expand.Replace(line)),
					Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
				require.NotEqual(t, exitUsage, status, out.String())
				requireFits(t, out.String())
				for _, bad := range []string{"hunter2", "\x1b", "\xff", "%!"} {
					require.NotContains(t, out.String(), bad, "%s answered with %q", target, reply)
				}
				return sent
			}
			sent := play("", "")
			require.NotEmpty(t, sent)
			for command := range sent {
				for _, reply := range replies {
					play(command, reply)
				}
			}
		})
	}
}

func TestBackupReportsRefusal(t *testing.T) {
	m := newMockCluster(t)
	m.intercept(func(command string) string { return map[string]string{"PSYNC": "-NOMASTERLINK not yet\r\n"}[command] })
	got := run(t, "backup", m.addrs[0], "--to", t.TempDir())
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.err, "-NOMASTERLINK not yet")
}

func TestBackupFallsBackToThePrimary(t *testing.T) {
	m := newMockCluster(t)
	refuse := func(c *faultyConn, batch [][]string) [][]string {
		if c.RemoteAddr().String() == m.addrs[2] {
			return [][]string{{"UNLINKED"}}
		}
		return batch
	}
	refusals := 0
	m.intercept(func(command string) string {
		if command != "UNLINKED" {
			return ""
		}
		refusals++
		return "-NOMASTERLINK no link\r\n"
	})
	got := runFaulty(t, onCommand("PSYNC", refuse), Streams{}, "backup", m.addrs[0], "--to", t.TempDir())
	m.intercept(nil)
	require.Zero(t, got.status, got)
	require.Equal(t, 1, refusals)
}

func TestBackupRestartsABrokenSnapshot(t *testing.T) {
	m := newMockCluster(t)
	var broken atomic.Bool
	truncate := func(c *faultyConn, batch [][]string) [][]string {
		if broken.Swap(true) {
			return batch
		}
		return [][]string{{"HALF"}, {"CLOSE"}}
	}
	m.intercept(func(command string) string {
		return map[string]string{"HALF": fmt.Sprintf("+FULLRESYNC %040d 0\r\n$%d\r\n%s", 1, len(m.dump), m.dump[:len(m.dump)/2]), "CLOSE": disconnect}[command]
	})
	want := run(t, "backup", m.addrs[0], "--to", t.TempDir())
	got := runFaulty(t, onCommand("PSYNC", truncate), Streams{}, "backup", m.addrs[0], "--to", t.TempDir())
	require.Zero(t, got.status, got)
	total := regexp.MustCompile(`Backed up \d+ keys`)
	require.Equal(t, total.FindString(want.out), total.FindString(got.out))
}

func TestDelNodeLosesSeedAfterDrain(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	m := newMockCluster(t)
	drained := false
	m.intercept(func(command string) string {
		drained = drained || command == "CLUSTER SETSLOT"
		if drained && command == "AUTH" {
			return "-ERR max number of clients reached\r\n"
		}
		return ""
	})
	got := run(t, "del-node", m.addrs[0], m.addrs[1], "--drain", "--yes", "-a", "pw")
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.err, "max number of clients reached")
}

func TestUsageErrorsHidePasswords(t *testing.T) {
	for _, line := range []string{"check --password=hunter2", "check --askpass=hunter2", "check --json redis://user:hunter2@localhost:0"} {
		got := run(t, strings.Fields(line)...)
		require.Equal(t, exitUsage, got.status, line)
		require.NotContains(t, got.out+got.err, "hunter2")
	}
}

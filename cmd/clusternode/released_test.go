package main_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// The tests in this file pin released command lines. Add cases, but do not change or remove them.

func TestReleasedExitStatuses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	closed := strconv.Itoa(freePort(t))
	aof := writeFile(t, "a.aof", "*1\r\n$4\r\nPING\r\n")
	rdb, err := filepath.Abs("../../testdata/rdb/redis7.rdb")
	require.NoError(t, err)
	expand := strings.NewReplacer("CLOSED", closed, "AOF", aof, "RDB", rdb)
	for want, lines := range [][]string{
		0: {
			"-v", "--version", "--version extra", "-h", "--help", "local -h", "local -help", "local --port 1 --help",
			"cluster help", "cluster -h", "cluster --help", "cluster check -h", "cluster --help check", "cluster help anything",
			"check-rdb RDB", "check-rdb -h", "check-aof -help", "check-aof AOF", "check-aof -fix AOF", "check-aof --fix=false -- AOF",
			"check-aof -truncate-to-timestamp=0 AOF", "completion bash", "completion zsh", "completion fish",
		},
		1: {
			"missing.conf", "locl", "--bogus 1", "--timeout local", "local --bogus", "local extra", "local -primaries 0",
			"health CLOSED", "cluster check CLOSED", "cluster check 127.0.0.1 CLOSED", "check-rdb", "check-rdb AOF",
			"check-rdb RDB RDB", "check-aof", "check-aof --bogus AOF",
		},
		2: {
			"health x", "health 1 2", "completion", "completion tcsh", "completion bash zsh", "cluster", "cluster bogus",
			"cluster check", "cluster check --bogus CLOSED", "cluster check --replicas 1 CLOSED",
		},
	} {
		for _, line := range lines {
			args := strings.Fields(line)
			for i := range args {
				args[i] = expand.Replace(args[i])
			}
			status, out := run(t, args...)
			require.Equal(t, want, status, "%s\n%s", line, out)
		}
	}
}

func TestReleasedServerCommandLines(t *testing.T) {
	testrun.Tier2(t)
	for line, want := range map[string]string{
		"redis.conf":                         "11",
		"help":                               "11",
		"version":                            "11",
		"locl":                               "11",
		"./local":                            "11",
		"redis.c*":                           "11",
		"redis.conf --timeout 12":            "12",
		"--save --TIMEOUT 12":                "12",
		"--dbfilename cluster --timeout 12":  "12",
		"--syslog-ident --help --timeout 12": "12",
		"-":                                  "13",
	} {
		t.Run(line, func(t *testing.T) {
			port := freePort(t)
			args := append(strings.Fields(line), "--bind", "127.0.0.1", "--port "+strconv.Itoa(port))
			p := launch(t, func(cmd *exec.Cmd) {
				cmd.Stdin = strings.NewReader("timeout 13\n")
				for _, name := range []string{"redis.conf", "help", "version", "locl", "local"} {
					require.NoError(t, os.WriteFile(filepath.Join(cmd.Dir, name), []byte("timeout 11\n"), 0o600))
				}
			}, args...)
			p.prints("Ready to accept connections tcp")
			require.Contains(t, dial(t, port).do("CONFIG", "GET", "timeout"), `"`+want+`"`)
		})
	}
}

// jsonFields lists the paths of all fields in a JSON value.
func jsonFields(prefix string, value any) (paths []string) {
	switch v := value.(type) {
	case []any:
		for _, element := range v {
			paths = append(paths, jsonFields(prefix, element)...)
		}
	case map[string]any:
		for name, field := range v {
			paths = append(append(paths, prefix+name), jsonFields(prefix+name+".", field)...)
		}
	}
	return paths
}

func TestReleasedClusterCommandLines(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port := freePorts(t, 4)
	p := launch(t, nil, "local", "-port", strconv.Itoa(port), "-primaries=2", "--replicas=1", "-loglevel", "warning", "-dir", t.TempDir(), "--")
	p.prints("Ctrl-C stops")
	addr := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", port+i) }
	expand := strings.NewReplacer("$0", addr(0), "$1", addr(1), "$dir", t.TempDir())
	const moves = "moves.from moves.to moves.slots moves.slot_count moves.keys slots_moved keys_moved"
	for _, c := range [][2]string{
		{"--json check $0 --cluster-search-multiple-owners", "problems nodes.id nodes.address nodes.role nodes.primary nodes.slots nodes.slot_count nodes.keys nodes.replicas nodes.answers"},
		{"info $0 --json", "primaries keys keys_per_slot"},
		{"watch $0 --count=1 --json", "time slots_served keys ops_per_sec used_memory slot_migrations nodes.ops_per_sec nodes.used_memory nodes.connected_clients"},
		{"call $0 PING --cluster-json --cluster-only-masters", "address reply"},
		{"fix $0 --json --cluster-yes", "repairs problems"},
		{"set-timeout $0 15000 --json", "ok"},
		{"call --one-node --json $0 SET {b} restored", "address reply"}, // a restore without keys fails
		{"backup --json $0 --to $dir", "time keys nodes files.file files.slots files.primary files.source files.replication_id files.offset files.keys files.bytes files.sha256"},
		{"call --one-node --json $0 DEL {b}", "address reply"},
		{"-y restore $0 --from $dir --json", "keys_restored keys_expired keys_in_other_databases"},
		{"rebalance $0 --cluster-weight $0=1 $1=2 --cluster-simulate --json", moves},
		{"reshard $0 --cluster-from $0 --cluster-to $1 --cluster-slots 1 --cluster-yes --json", moves},
	} {
		args := []string{"cluster"}
		for word := range strings.FieldsSeq(c[0]) {
			args = append(args, expand.Replace(word))
		}
		out, err := exec.Command(program(t).Path, args...).Output()
		require.NoError(t, err, "%s\n%s", c[0], out)
		var result any
		require.NoError(t, json.Unmarshal(out, &result), "%s\n%s", c[0], out)
		require.Subset(t, jsonFields("", result), strings.Fields(c[1]), c[0])
	}
	for _, word := range []string{"--help", "-h", "--json", "--", "-1", "help", "check"} {
		status, out := run(t, "cluster", "call", addr(0), "ECHO", word)
		require.Zero(t, status, out)
		require.Equal(t, 4, strings.Count(out, word), out)
	}
}

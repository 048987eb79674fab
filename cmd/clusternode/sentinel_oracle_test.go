//go:build oracle

package main_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// sentinelOf runs a sentinel of the named oracle, or ours for "", and returns its address.
func sentinelOf(t *testing.T, oracle, file string, args ...string) (*process, string) {
	bin := program(t)
	if oracle != "" {
		var err error
		bin, err = testserver.Oracle(oracle)
		require.NoError(t, err)
	}
	port := strconv.Itoa(freePort(t))
	p := launch(t, func(c *exec.Cmd) { c.Path, c.Args[0] = bin.Path, bin.Path },
		append([]string{file, "--sentinel", "--bind", "127.0.0.1", "--port", port}, args...)...)
	p.prints("Sentinel ID is")
	return p, "127.0.0.1:" + port
}

func ask(t *testing.T, addr string, args ...string) resp.Value {
	v, err := testserver.Do(addr, args...)
	require.NoError(t, err, args)
	return v
}

// commandRows returns the elements of a COMMAND reply and their subcommands, by name.
func commandRows(commands []resp.Value, rows map[string]string) map[string]string {
	for _, c := range commands {
		rows[c.Elems[0].Str] = fmt.Sprint(c.Elems[1:9])
		commandRows(c.Elems[9].Elems, rows)
	}
	return rows
}

// docFields returns the version, group and arguments from the reply to COMMAND DOCS for one command.
func docFields(v resp.Value) (fields []string) {
	for pair := range slices.Chunk(v.Elems[1].Elems, 2) {
		if slices.Contains([]string{"since", "group", "doc_flags", "deprecated_since", "arguments"}, pair[0].Str) {
			fields = append(fields, fmt.Sprint(pair))
		}
	}
	return fields
}

func TestSentinelAgainstRedis72(t *testing.T) {
	_, primary := serve(t)
	text := fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2\n", primary)
	_, ours := sentinelOf(t, "", writeFile(t, "sentinel.conf", text))
	_, theirs := sentinelOf(t, "redis72", writeFile(t, "sentinel.conf", text))

	want := commandRows(ask(t, theirs, "COMMAND").Elems, map[string]string{})
	want["sentinel|failover"] = strings.Replace(want["sentinel|failover"], ":3", ":-3", 1) // COORDINATED
	got := commandRows(ask(t, ours, "COMMAND").Elems, map[string]string{})
	delete(got, "client|capa") // from Valkey
	require.Equal(t, want, got)
	for name := range want {
		// Redis omits the tokens of SIMULATE-FAILURE.
		if strings.HasPrefix(name, "sentinel") && name != "sentinel|failover" && name != "sentinel|simulate-failure" {
			require.Equal(t, docFields(ask(t, theirs, "COMMAND", "DOCS", name)), docFields(ask(t, ours, "COMMAND", "DOCS", name)), name)
		}
	}

	names := regexp.MustCompile(`(?m)^(# \w+|\w+:)`)
	for _, section := range []string{"default", "everything", "sentinel", "memory", "commandstats"} {
		want, got := names.FindAllString(ask(t, theirs, "INFO", section).Str, -1), names.FindAllString(ask(t, ours, "INFO", section).Str, -1)
		// The sections that a node has too contain some additional fields.
		got = slices.DeleteFunc(got, func(name string) bool { return section != "sentinel" && name[0] != '#' && !slices.Contains(want, name) })
		require.Equal(t, want, got, section)
	}
	require.Equal(t, ask(t, theirs, "ROLE"), ask(t, ours, "ROLE"))
}

// One file passes through each sentinel and ours in turn.
func TestSentinelsLoadEachOthersFiles(t *testing.T) {
	for _, oracle := range []string{"redis72", "redis8", "valkey"} {
		t.Run(oracle, func(t *testing.T) {
			t.Parallel()
			_, primary := serve(t)
			included := writeFile(t, "included.conf", "sentinel deny-scripts-reconfig no\n")
			file := writeFile(t, "sentinel.conf", fmt.Sprintf("include %s\nsentinel monitor m 127.0.0.1 %d 2\nuser app on >pw +sentinel|masters\n", included, primary))
			ids := map[string]bool{}
			for i, name := range []string{"", oracle, "", oracle} {
				var args []string
				if name == "" {
					args = []string{"--metrics-port", strconv.Itoa(freePort(t)), "--rdb-version", "10", "--bio-cpulist", "0"}
				}
				p, addr := sentinelOf(t, name, file, args...)
				ids[ask(t, addr, "SENTINEL", "MYID").Str] = true
				require.Contains(t, ask(t, addr, "SENTINEL", "MASTER", "m").String(), fmt.Sprintf(`"parallel-syncs" $"%d"`, i+1))
				require.Equal(t, "OK", ask(t, addr, "ACL", "DRYRUN", "app", "sentinel", "masters").Str)
				ask(t, addr, "SENTINEL", "SET", "m", "parallel-syncs", strconv.Itoa(i+2))
				p.signal(syscall.SIGTERM)
				require.Zero(t, p.wait())
			}
			require.Len(t, ids, 1)
		})
	}
}

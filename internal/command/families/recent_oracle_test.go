//go:build oracle

package families

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

func startRecent(t *testing.T, name string) (addr string, conn *testserver.Conn) {
	bin, err := testserver.Oracle(name)
	require.NoError(t, err)
	addr = testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes", "--repl-diskless-sync", "no"}}).Addr
	conn, err = testserver.Dial(addr)
	require.NoError(t, err)
	conn.Timeout = time.Minute
	t.Cleanup(func() { conn.Close() })
	return addr, conn
}

func askRecent(t *testing.T, conn *testserver.Conn, args ...string) resp.Value {
	v, err := conn.Do(args...)
	require.NoError(t, err, "%q", args)
	return commandtest.FromWire(v)
}

// TestRecentAgainstOracles compares testdata/recent with the servers, and with -update
// writes it. It also applies their replication stream to our replica, and ours to
// Redis 8.0, which has none of the new forms. All must end up with the same data.
func TestRecentAgainstOracles(t *testing.T) {
	moment := regexp.MustCompile(`<now[^>]*>`)
	for _, server := range recentServers {
		t.Run(server, func(t *testing.T) {
			addr, conn := startRecent(t, server)
			_, old := startRecent(t, "redis8")
			events, stream := newListener(t, addr), commandtest.Follow(t, addr)
			defer stream.Close()
			if server == "redis88" {
				askRecent(t, conn, "CONFIG", "SET", "notify-keyspace-events", "AEmnoc")
			}
			primary, replica := commandtest.NewNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
			primary.Ctx.Now = time.Now().UnixMilli()
			replica.AsReplica(true)
			var text strings.Builder
			for _, s := range commandtest.ReadEvents(t, recentPath(server)) {
				text.WriteString(s.Head + "\n")
				if s.Args == nil {
					continue
				}
				reply := askRecent(t, conn, s.Args...)
				want := recentOutcome(s, reply, events.do("PING"))
				text.WriteString(strings.Join(want, "\n") + "\n")
				if !*commandtest.Update && !slices.Equal(want, s.Events) {
					t.Errorf("line %d %s\nfile   %q\noracle %q", s.At, s.Head, s.Events, want)
				}
				for _, line := range stream.Take() {
					words, ok := resp.SplitWords([]byte(moment.ReplaceAllString(line, "9999999999999")), nil)
					require.True(t, ok, line)
					var args []string
					for _, w := range words {
						args = append(args, string(w))
					}
					replica.Apply(0, [][]string{args})
				}
				_, effects := primary.EffectsOf(s.Args...)
				for _, args := range effects {
					v := askRecent(t, old, args...)
					require.False(t, v.IsError(), "line %d: %q: %s", s.At, args, v)
				}
				sum := primary.Do("DEBUG", "DIGEST").Str
				require.Equal(t, sum, replica.Do("DEBUG", "DIGEST").Str, "our replica, line %d %s", s.At, s.Head)
				require.Equal(t, sum, askRecent(t, old, "DEBUG", "DIGEST").Str, "Redis 8.0, line %d %s", s.At, s.Head)
			}
			if *commandtest.Update {
				require.NoError(t, os.WriteFile(recentPath(server), []byte(text.String()), 0o644))
			}
		})
	}
}

func TestRecentMetadataAgainstOracles(t *testing.T) {
	n := commandtest.NewNode(t)
	for server, names := range map[string]string{
		"redis88":  "set delex digest msetex increx bitop zunion zinter zunionstore zinterstore",
		"valkey91": "delifeq",
	} {
		_, conn := startRecent(t, server)
		for name := range strings.FieldsSeq(names) {
			ours, theirs := AskNode(n, t, conn, "COMMAND", "INFO", name)
			require.Equal(t, theirs.String(), ours.String())
			if server == "redis88" && name != "increx" { // Valkey has no display texts, and we have no summaries of arguments
				ours, theirs = AskNode(n, t, conn, "COMMAND", "DOCS", name)
				commandtest.DocsEqual(t, name, ours.Elems[1], theirs.Elems[1], true)
			}
		}
	}
}

// Valkey replicates GEOSEARCHSTORE BYPOLYGON as it came, so members and distances must
// be the same here.
func TestPolygonsAgainstValkey(t *testing.T) {
	_, conn := startRecent(t, "valkey91")
	n := commandtest.NewNode(t)
	r := rand.New(rand.NewPCG(1, 2))
	inexact := 0
	for range 200 {
		lon, lat, size := r.Float64()*300-150, r.Float64()*120-60, []float64{0.001, 0.1, 3, 24}[r.IntN(4)]
		point := func() []string {
			return []string{fmt.Sprint(lon + size*(2*r.Float64()-1)), fmt.Sprint(lat + size*(2*r.Float64()-1))}
		}
		add := []string{"GEOADD", "g"}
		for i := range 40 {
			add = append(append(add, point()...), strconv.Itoa(i))
		}
		vertices := 3 + r.IntN(6)
		search := []string{"GEOSEARCHSTORE", "d", "g", "STOREDIST", "BYPOLYGON", strconv.Itoa(vertices)}
		for range vertices {
			search = append(search, point()...)
		}
		for _, args := range [][]string{add, search} {
			ours, theirs := AskNode(n, t, conn, args...)
			require.Equal(t, theirs.String(), ours.String(), "%q", args)
		}
		ours, theirs := AskNode(n, t, conn, "ZRANGE", "d", "0", "-1", "WITHSCORES")
		for i := 0; i < len(theirs.Elems); i += 2 {
			require.Equal(t, theirs.Elems[i].Str, ours.Elems[i].Str, "%q", search)
			want, _ := strconv.ParseFloat(theirs.Elems[i+1].Str, 64)
			got, _ := strconv.ParseFloat(ours.Elems[i+1].Str, 64)
			require.InDelta(t, want, got, 1e-6, "%q", search) // C libraries differ in the last bit
			if want != got {
				inexact++
			}
		}
	}
	t.Logf("%d distances differ in their last digits", inexact)
	require.Less(t, inexact, 50)
}

package server

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

func TestRedact(t *testing.T) {
	table := core.NewTable(nil, commandtest.Families()...)
	for _, c := range []struct{ args, shown string }{
		{"AUTH secret", "AUTH (redacted)"},
		{"auth user secret", "auth (redacted) (redacted)"},
		{"AUTH user secret more", "AUTH (redacted) (redacted) (redacted)"},
		{"HELLO 3", "HELLO 3"},
		{"HELLO 3 AUTH user secret SETNAME auth", "HELLO 3 AUTH (redacted) (redacted) SETNAME auth"},
		{"HELLO 3 setname x auth user secret", "HELLO 3 setname x auth (redacted) (redacted)"},
		{"HELLO x AUTH user", "HELLO x AUTH (redacted)"},
		{"CONFIG SET requirepass secret maxmemory 1", "CONFIG SET requirepass (redacted) maxmemory 1"},
		{"CONFIG SET maxmemory 1 MASTERAUTH secret", "CONFIG SET maxmemory 1 MASTERAUTH (redacted)"},
		{"CONFIG SET nosuch secret", "CONFIG SET nosuch secret"},
		{"HELLO 2 SETNAME auth AUTH user pw", "HELLO 2 SETNAME auth AUTH (redacted) (redacted)"},
		{"HELLO AUTH user pw", "HELLO AUTH (redacted) (redacted)"},
		{"HELLO 2 SETNAME AUTH user pw", "HELLO 2 SETNAME AUTH (redacted) (redacted)"},
		{"MIGRATE auth 1 auth 0 9 AUTH pw COPY", "MIGRATE auth 1 auth 0 9 AUTH (redacted) COPY"},
		{"MIGRATE h 1  0 9 AUTH2 keys pw KEYS auth k", "MIGRATE h 1  0 9 AUTH2 (redacted) (redacted) KEYS auth k"},
		{"MIGRATE h 1 k 0 9 AUTH user pw", "MIGRATE h 1 k 0 9 AUTH (redacted) (redacted)"},
		{"MIGRATE h 1 k 0 AUTH pw", "MIGRATE h 1 k 0 AUTH (redacted)"},
		{"CONFIG SET requirpass pw", "CONFIG SET requirpass (redacted)"},
		{"CONFIG SET save requirepass pw", "CONFIG SET save requirepass (redacted)"},
		{"CONFIG GET requirepass", "CONFIG GET requirepass"},
		{"CLUSTER CONFIG SET hz 1 requirepass pw masterauth pw", "CLUSTER CONFIG SET hz 1 requirepass (redacted) masterauth (redacted)"},
		{"CLUSTER CONFIG requirepass pw", "CLUSTER CONFIG requirepass (redacted)"},
		{"CLUSTER SHARED RESTORE hashes", "CLUSTER SHARED RESTORE (redacted)"},
		{"SET auth secret", "SET auth secret"},
	} {
		var args [][]byte
		for _, a := range strings.Split(c.args, " ") {
			args = append(args, []byte(a))
		}
		spec, _ := table.Resolve(args)
		shown := []string{}
		for _, a := range Redact(spec, args) {
			shown = append(shown, string(a))
		}
		require.Equal(t, c.shown, strings.Join(shown, " "))
		require.Equal(t, c.args, string(bytes.Join(args, []byte(" "))), "arguments are left alone")
	}
}

func TestLolwut(t *testing.T) {
	n := commandtest.NewNode(t)
	last := "Redis ver. " + core.RedisVersion + "\n"
	require.Equal(t, last, n.Do("LOLWUT").Str)
	require.Equal(t, last, n.Do("LOLWUT", "VERSION", "4").Str)
	for _, c := range []struct {
		args  string
		lines int // of the picture
	}{
		{"LOLWUT VERSION 5", 33}, {"LOLWUT version 5 10", 5}, {"LOLWUT VERSION 5 10 1 1", 5}, {"LOLWUT VERSION 5 -1 0 0 more", 1},
		{"LOLWUT VERSION 6", 20}, {"LOLWUT VERSION 6 5 3", 3}, {"LOLWUT VERSION 6 0 0", 1},
	} {
		text := n.Do(strings.Fields(c.args)...).Str
		require.True(t, strings.HasSuffix(text, last), c.args)
		picture, _, ok := strings.Cut(text, "\n\n")
		require.True(t, ok, c.args)
		require.Len(t, strings.Split(picture, "\n"), c.lines, c.args)
	}
	require.Equal(t, last, n.Do("LOLWUT", "VERSION", "-1").Str)
}

func TestMonitorLine(t *testing.T) {
	line := MonitorLine(time.Unix(1700000000, 42000), 3, "lua", [][]byte{[]byte("GET"), []byte("a\nb")})
	require.Equal(t, `+1700000000.000042 [3 lua] "GET" "a\nb"`+"\r\n", string(line))
}

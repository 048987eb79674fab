package client

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
)

var filteredClients = []ClientInfo{
	{ID: 1, Addr: "10.0.0.1:5", User: "default", Flags: "N"},
	{ID: 2, Addr: "[::1]:6", User: "app", Name: "two", LibName: "lib", LibVer: "1.0", Flags: "eT", DB: 2, Age: 60, Idle: 5, Redirects: true},
	{ID: 3, Addr: "10.0.0.11:7", User: "default", Flags: "M", Type: ClientTypePrimary, Age: 59},
}

// filterClients returns the IDs that CLIENT KILL and CLIENT LIST select, or their errors. Client 9 asks.
func filterClients(args []string) (killed, listed string) {
	knowsUser := func(name []byte) bool { return string(name) == "app" }
	kill, killed := ParseClientKill(commandtest.ByteArgs(append([]string{"CLIENT", "KILL"}, args...)...), knowsUser)
	list, listed := ParseFilteredClientList(commandtest.ByteArgs(append([]string{"CLIENT", "LIST"}, args...)...), 9,
		knowsUser)
	kills, lists := killed == "", listed == ""
	for _, c := range filteredClients {
		if kills && kill.Matches(c, 9) {
			killed += string(rune('0' + c.ID))
		}
		if lists && list.conditions.hold(c) {
			listed += string(rune('0' + c.ID))
		}
	}
	return killed, listed
}

func TestClientConditions(t *testing.T) {
	for filters, want := range map[string]string{
		"MAXAGE 60": "2", "IDLE 5": "2", "IDLE 6": "", "ID 3 1 USER app": "", "ID 3 2 NOT-NAME two": "3",
		"NOT-ID 1 2": "3", "NOT-ID 1 NOT-ID 3": "2", "NOT-TYPE primary": "12", "NOT-USER app": "13",
		"NAME one NAME two": "2", "LIB-NAME lib LIB-VER 1.0": "2", "DB 0 SKIPME yes": "13", "NOT-DB 0": "2",
		"IP 10.0.0.1": "1", "IP ::1": "2", "NOT-ADDR 10.0.0.1:5": "23", "CAPA r": "2", "NOT-CAPA r": "13",
		"FLAGS Te": "2", "FLAGS eM": "", "NOT-FLAGS eM": "123",

		"MAXAGE 0":     "ERR maxage should be greater than 0",
		"IDLE x":       "ERR idle is not an integer or out of range",
		"NOT-IDLE 1":   "ERR syntax error",
		"NOT-ID x":     "ERR syntax error",
		"NOT-ID 1 0":   errClientID,
		"NOT-USER bob": "ERR No such user 'bob'",
		"DB -1":        "ERR DB is not an integer or out of range",
		"FLAGS ezT":    "ERR Unknown flags found in the provided filter: ezT",
		"DB 1 NAME":    "ERR syntax error",
		"SKIPME x":     "ERR syntax error",
	} {
		killed, listed := filterClients(strings.Fields(filters))
		require.Equal(t, want, killed, "KILL %s", filters)
		require.Equal(t, want, listed, "LIST %s", filters)
	}
}

func FuzzClientConditions(f *testing.F) {
	f.Add("ID 1 2 NOT-ID 3 FLAGS eT IP ::1 MAXAGE 5 SKIPME no")
	f.Fuzz(func(t *testing.T, filters string) {
		killed, _ := filterClients(strings.Fields(filters))
		narrowed, _ := filterClients(strings.Fields(filters + " NOT-ID 2"))
		if len(strings.Fields(filters)) > 1 && !strings.HasPrefix(killed, "ERR") {
			require.Equal(t, strings.ReplaceAll(killed, "2", ""), narrowed)
		}
	})
}

package topology

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/safetext"
)

var validAddresses = map[string]Address{
	"7000":                             {Host: "127.0.0.1", Port: 7000},
	"db_1.example":                     {Host: "db_1.example"},
	"10.0.0.1":                         {Host: "10.0.0.1"},
	"[0::1]":                           {Host: "::1"},
	"fd00::2":                          {Host: "fd00::2"},
	"::1:7000":                         {Host: "::1", Port: 7000},
	"10.0.0.1:7000@17000,name":         {Host: "10.0.0.1", Port: 7000},
	"redis:7000":                       {Host: "redis", Port: 7000},
	"redis://db":                       {Host: "db", URL: true},
	"REDISS://db:1/":                   {Host: "db", Port: 1, URL: true, TLS: true},
	"valkey://ops:p%40ss%2F+@db/03":    {Host: "db", URL: true, User: "ops", Password: "p@ss/+", Database: "3"},
	"valkeys://:a:b/c#d @e@[::1]:7000": {Host: "::1", Port: 7000, URL: true, TLS: true, Password: "a:b/c#d @e"},
	"redis://password@db":              {Host: "db", URL: true, Password: "password"},
	"redis://ops:@[fe80::1%25eth0]":    {Host: "fe80::1%eth0", URL: true, User: "ops"},
}

func TestParseAddress(t *testing.T) {
	for text, want := range validAddresses {
		got, err := ParseAddress(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	require.Equal(t, "[::1]:6379", validAddresses["[0::1]"].HostPort())
	for _, text := range []string{
		"", "0", "65536", "10.0.0", "db:", "-db", "a b", "a/b", "ops:hunter@db:1", "db:1,password=hunter", "http://ops:hunter@db",
		"redis://", "redis://:hunter", "redis://ops:hunter", "redis://:hunter%@db", "redis://db?password=hunter", "redis://db?password=hunter@x",
		"redis://:hunter@db/hunter", "redis://:hunter@db:0", "redis:/:hunter@db",
		"redis:/default:hunter", "VALKEYS:hunter",
	} {
		_, err := ParseAddress(text)
		require.ErrorAs(t, err, new(*UsageError), text)
		require.NotContains(t, err.Error(), "hunter")
		require.Equal(t, err.Error(), safetext.HideCredentials(err.Error()))
	}
}

func FuzzParseAddress(f *testing.F) {
	for text := range validAddresses {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := ParseAddress(text); err == nil {
			host, _, err := net.SplitHostPort(a.HostPort())
			require.NoError(t, err)
			require.Equal(t, a.Host, host)
		}
		const password = "hunter2"
		if !strings.Contains(strings.ToLower(text), password) {
			a, err := ParseAddress("redis://:" + password + "@" + text)
			require.NotContains(t, a.HostPort(), password)
			require.False(t, err != nil && strings.Contains(err.Error(), password))
		}
	})
}

func TestFindTakesNamesAndHosts(t *testing.T) {
	v := &View{Nodes: []*Node{
		{Line: Line{ID: "aa11", Host: "10.0.0.1"}, Addr: "db1:1", Names: "bb22 second"},
		{Line: Line{ID: "bb22", Host: "10.0.0.2"}, Addr: "10.0.0.2:1"},
		{Line: Line{ID: "cc33", Host: "10.0.0.2"}, Addr: "10.0.0.2:2"},
	}}
	for name, want := range map[string]string{"db1": "aa11", "10.0.0.1": "aa11", "second": "bb22", "CC": "cc33", "10.0.0.2:2": "cc33"} {
		n, err := v.Find(name)
		require.NoError(t, err)
		require.Equal(t, want, n.ID)
	}
	_, err := v.Find("10.0.0.2")
	require.ErrorContains(t, err, "matches 2 nodes")
}

func TestFindDoesNotPreferAnIDPrefix(t *testing.T) {
	v := &View{Nodes: []*Node{
		{Line: Line{ID: "e111"}, Addr: "db1:1", Names: "db12 e,f333 f"},
		{Line: Line{ID: "db12"}, Addr: "10.0.0.2:1"},
		{Line: Line{ID: "f333"}, Addr: "10.0.0.3:1"},
	}}
	for _, name := range []string{"e", "db1"} {
		_, err := v.Find(name)
		require.ErrorContains(t, err, "matches 2 nodes", name)
	}
	for name, want := range map[string]string{"f": "f333", "e1": "e111", "db12": "db12"} {
		n, err := v.Find(name)
		require.NoError(t, err)
		require.Equal(t, want, n.ID)
	}
}

func TestRedisCLIAdviceHasNoProfile(t *testing.T) {
	v := &View{Flags: []string{"--profile", "", "--askpass"}}
	require.Equal(t, "redis-cli -h a -p 1 --askpass SAVE", strings.TrimSpace(v.nodeCommand(&Node{Addr: "a:1"}, "SAVE")))
}

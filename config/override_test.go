package config

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func nothingShared(string) string { return "" }

func TestEveryMutableDirectiveIsSharedOrLocal(t *testing.T) {
	specific := regexp.MustCompile(`^tls-|announce|secret|(^|-)(bind|port|ip|dir|file|addr|hosts?|zone)($|-)`)
	for _, d := range Directives {
		if d.Immutable() {
			require.False(t, d.is(shareable|perNode), d.Name)
			continue
		}
		require.NotEqual(t, d.is(shareable), d.is(perNode), "%s needs either shared() or local()", d.Name)
		if d.Shareable() && d.Name != "archive-endpoint" {
			require.False(t, d.is(sensitive|protected|reloads) || d.Status == NotBuilt || specific.MatchString(d.Name), d.Name)
		}
	}
}

func TestCanonical(t *testing.T) {
	for _, c := range []struct{ in, want []Pair }{
		{[]Pair{{"MaxMemory", "1gb"}, {"lua-time-limit", "7"}}, []Pair{{"maxmemory", "1073741824"}, {"busy-reply-threshold", "7"}}},
		{[]Pair{{"slave-read-only", "NO"}, {"replica-read-only", "Yes"}}, []Pair{{"replica-read-only", "yes"}}},
		{[]Pair{{"save", ""}, {"hz", "9999"}}, []Pair{{"save", ""}, {"hz", "500"}}},
		{[]Pair{{"client-output-buffer-limit", "replica 1kb 2 3"}}, []Pair{{"client-output-buffer-limit", "slave 1024 2 3 pubsub 7 8 9"}}},
	} {
		got, err := Canonical(c.in, func(string) string { return "pubsub 7 8 9" })
		require.NoError(t, err)
		require.Equal(t, c.want, got)
	}
	for want, in := range map[string][]Pair{
		"Unknown option":       {{"timeout", "1"}, {"nope", "1"}},
		"'port') - the direct": {{"port", "1"}},
		"'dir') - the direct":  {{"dir", "/"}},
		"secrets cannot":       {{"primaryauth", "hunter2"}},
		"immutable":            {{"databases", "1"}},
		"duplicate":            {{"hz", "1"}, {"HZ", "2"}},
		"must be one of":       {{"appendfsync", "often"}},
		"Invalid client class": {{"client-output-buffer-limit", "all 1 2 3"}},
	} {
		_, err := Canonical(in, nothingShared)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

// A canonical value is its own canonical form, and every node reads from it what CONFIG SET reads from the original.
func FuzzCanonical(f *testing.F) {
	for _, d := range Directives {
		f.Add(d.Name, d.Default())
	}
	for _, p := range []Pair{
		{"save", ""}, {"maxmemory-clients", "10%"}, {"notify-keyspace-events", "KEA"}, {"latency-tracking-info-percentiles", ""},
		{"latency-tracking-info-percentiles", "99.99999999"}, {"shutdown-on-sigterm", "now nosave"}, {"maxmemory", "18446744073709551615"},
		{"client-output-buffer-limit", "pubsub 1mb 0 0"}, {"client-output-buffer-limit", ""},
	} {
		f.Add(p.Name, p.Value)
	}
	f.Fuzz(func(t *testing.T, name, value string) {
		shared, err := Canonical([]Pair{{name, value}}, nothingShared)
		if err != nil {
			return
		}
		again, err := Canonical(shared, nothingShared)
		require.NoError(t, err)
		require.Equal(t, shared, again)
		local, member := New(), New()
		for _, c := range []*Config{local, member} {
			_, err := c.Load([]string{"--enable-protected-configs", "yes"}, nil)
			require.NoError(t, err)
		}
		require.NoError(t, local.Set([]Pair{{name, value}}, false))
		require.Empty(t, member.Override(shared, nil))
		require.Equal(t, local.Get(name), member.Get(name))
		require.NoError(t, member.Set([]Pair{{name, value}}, false))
	})
}

func TestOverride(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis.conf")
	own := "timeout 5\nclient-output-buffer-limit replica 1gb 1gb 1\n"
	require.NoError(t, os.WriteFile(path, []byte(own), 0o600))
	c := New()
	_, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	require.NoError(t, c.Rewrite())
	before, err := os.ReadFile(path)
	require.NoError(t, err)

	require.Empty(t, c.Override([]Pair{{"timeout", "7"}, {"hz", "20"}, {"client-output-buffer-limit", "pubsub 1 2 3"}}, nil))
	require.EqualValues(t, 7, c.Int("timeout"))
	require.Equal(t, "normal 0 0 0 slave 1073741824 1073741824 1 pubsub 1 2 3", c.String("client-output-buffer-limit"))
	require.NoError(t, c.Set([]Pair{{"timeout", "7"}}, true))
	require.ErrorContains(t, c.Set([]Pair{{"maxmemory", "1"}, {"timeout", "8"}}, true), "CLUSTER CONFIG SET")
	require.Zero(t, c.Int("maxmemory"))
	require.NoError(t, c.Rewrite())
	after, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))

	require.Empty(t, c.Override([]Pair{{"hz", "30"}}, nil))
	require.EqualValues(t, 5, c.Int("timeout"))
	require.Equal(t, []Pair{{"hz", "30"}}, c.Overrides())
	require.False(t, c.Overridden("timeout"))
	require.NoError(t, c.Set([]Pair{{"timeout", "8"}}, true))
}

func TestOverrideKeepsWhatItCannotApply(t *testing.T) {
	c := New()
	limit := int64(20000)
	c.Hook("maxclients", func() error {
		if c.Int("maxclients") > limit {
			return errors.New("too many")
		}
		return nil
	})
	c.Hook("maxmemory", func() error { // evicting by the old policy would lose keys
		require.True(t, c.Int("maxmemory") == 0 || c.String("maxmemory-policy") == "volatile-ttl")
		return nil
	})
	require.Empty(t, c.Override([]Pair{{"maxclients", "15000"}, {"hz", "20"}}, nil))
	values := []Pair{
		{"appendonly", "yes"}, {"future", "1"}, {"hz", "fast"}, {"maxclients", "30000"}, {"maxmemory", "9"}, {"maxmemory-policy", "volatile-ttl"}, {"port", "1"},
	}
	failing := func(aof error) (names []string) {
		for _, e := range c.Override(values, func(bool) error { return aof }) {
			names = append(names, e.Arg)
		}
		return names
	}
	require.ElementsMatch(t, []string{"appendonly", "future", "hz", "maxclients", "port"}, failing(ErrLoading))
	require.Equal(t, []Pair{{"hz", "20"}, {"maxclients", "15000"}, {"maxmemory", "9"}, {"maxmemory-policy", "volatile-ttl"}}, c.Overrides())
	require.EqualValues(t, 6379, c.Int("port"))

	limit = 30000
	require.ElementsMatch(t, []string{"future", "hz", "port"}, failing(nil))
	require.True(t, c.Bool("appendonly"))
	require.EqualValues(t, 30000, c.Int("maxclients"))

	limit, values = 0, nil // the node's own value is refused too
	require.Equal(t, []string{"maxclients"}, failing(nil))
	limit = 30000
	require.Empty(t, failing(nil))
	require.Equal(t, New().Get("*"), c.Get("*"))
	require.Empty(t, c.Overrides())
}

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDefaultPersistence(t *testing.T) {
	const rules = "3600 1 300 100 60 10000"
	start := func(t *testing.T, text string, args ...string) *Config {
		path := filepath.Join(t.TempDir(), "redis.conf")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		c := New()
		_, err := c.Load(append([]string{path}, args...), strings.NewReader(""))
		require.NoError(t, err)
		return c
	}
	afterRewrite := func(t *testing.T, c *Config) bool {
		require.NoError(t, c.Rewrite())
		next, err := c.Reread()
		require.NoError(t, err)
		return next.DefaultPersistence()
	}
	for _, line := range []string{"save " + rules, `save ""`, "appendonly no", "appendonly yes"} {
		c := start(t, line+"\n")
		require.False(t, c.DefaultPersistence(), line)
		require.False(t, afterRewrite(t, c), line)
	}
	require.False(t, start(t, "port 1\n", "--appendonly", "no").DefaultPersistence())

	c := start(t, "port 1\n")
	require.True(t, c.DefaultPersistence())
	require.True(t, afterRewrite(t, c))
	for _, step := range [][3]string{{"save", "", rules}, {"save", "60 1", rules}, {"appendonly", "yes", "no"}} {
		require.NoError(t, set(c, step[0], step[1]))
		require.False(t, c.DefaultPersistence(), step)
		require.False(t, afterRewrite(t, c), step)
		require.NoError(t, set(c, step[0], step[2]))
		require.True(t, c.DefaultPersistence(), step)
		require.True(t, afterRewrite(t, c), step)
	}

	require.Empty(t, c.Override([]Pair{{"appendonly", "no"}}, nil))
	require.False(t, c.DefaultPersistence())
	require.Empty(t, c.Override(nil, nil))
	require.True(t, c.DefaultPersistence())
}

func TestAppendfsyncIsGivenEvenWithItsDefault(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis.conf")
	require.NoError(t, os.WriteFile(path, []byte("port 1\n"), 0o600))
	c := New()
	_, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	for _, given := range []bool{false, true} {
		require.Equal(t, given, c.Var("appendfsync").Given())
		require.NoError(t, c.Rewrite())
		next, err := c.Reread()
		require.NoError(t, err)
		require.Equal(t, given, next.Var("appendfsync").Given())
		require.NoError(t, set(c, "appendfsync", "everysec"))
	}
}

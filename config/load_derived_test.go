package config

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShareOfMemory(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		word        string
		total, want int64
	}{
		{"50%", 2 * gib, gib}, {"100%", 16 * gib, 16 * gib}, {"12.5%", 8 * gib, gib}, {"0.0001%", gib, mib},
		// Two machines of one type.
		{"50%", 16_374_584 << 10, 31 * gib / 4}, {"50%", 16_362_112 << 10, 31 * gib / 4},
	} {
		size, err := shareOfMemory(c.word, c.total)
		require.NoError(t, err)
		require.Equal(t, strconv.FormatInt(c.want, 10), size, c)
	}
	for _, word := range []string{"%", "0%", "101%", "-5%", "1e1%", "NaN%", "5,5%", "5%%"} {
		_, err := shareOfMemory(word, gib)
		require.ErrorContains(t, err, "above 0%", word)
	}
	_, err := shareOfMemory("5%", 0)
	require.ErrorContains(t, err, "give the value in bytes")
}

func TestDerivedValues(t *testing.T) {
	const text = "dir {config-dir}/data\nmaxmemory 10%\ntls-cert-file {config-dir}/node.crt\ninclude {config-dir}/more.conf\n"
	path := writeFile(t, "redis.conf", text)
	folder := filepath.Dir(path)
	require.NoError(t, os.Mkdir(filepath.Join(folder, "data"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "more.conf"), []byte("aclfile {config-dir}/users\n"), 0o600))
	c := New()
	_, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	require.Equal(t, filepath.Join(folder, "data"), c.String("dir"))
	require.Equal(t, filepath.Join(folder, "node.crt"), c.Path("tls-cert-file"))
	require.Equal(t, filepath.Join(folder, "users"), c.Path("aclfile"))
	share := c.String("maxmemory")
	require.Positive(t, c.Int("maxmemory"))

	rewritten := func() string {
		require.NoError(t, c.Rewrite())
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(content)
	}
	require.Contains(t, rewritten(), text)
	require.NotContains(t, rewritten(), folder, "it can still be moved to another machine")
	require.ErrorContains(t, c.Set([]Pair{{"maxmemory", "20%"}}, true), "argument must be a memory value")
	require.NoError(t, c.Set([]Pair{{"maxmemory", "3kb"}}, true))
	require.Contains(t, rewritten(), "\nmaxmemory 3kb\n")
	require.NoError(t, c.Set([]Pair{{"maxmemory", share}}, true))
	require.NotContains(t, rewritten(), "3kb")

	_, err = New().Load([]string{"--dir", "{config-dir}"}, nil)
	require.ErrorContains(t, err, "only be used in a configuration file")
}

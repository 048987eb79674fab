package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSeedForms(t *testing.T) {
	for _, lines := range [][]string{
		{`"a:1 [::1]:2@3"`}, {"a:1 [::1]:2@3"}, {"a:1,[::1]:2@3"}, {"a:1,\t[::1]:2@3,"}, {`"a:1, [::1]:2@3"`}, {`"a:1\n[::1]:2@3"`},
		{`"a:1" '[::1]:2@3'`}, {"a:1", "[::1]:2@3", "a:1"}, {"b:1", `""`, "a:1", "[::1]:2@3"},
	} {
		path := writeFile(t, "redis.conf", "cluster-seeds "+strings.Join(lines, "\ncluster-seeds "))
		for range 2 {
			c := New()
			warnings, err := c.Load([]string{path}, nil)
			require.NoError(t, err, lines)
			require.Empty(t, warnings)
			require.Equal(t, "a:1 [::1]:2@3", c.String("cluster-seeds"), lines)
			require.NoError(t, c.Rewrite())
		}
	}
	for line, want := range map[string]string{"cluster-seeds": "wrong number", "cluster-seeds a:1 # b:2": "a comment"} {
		_, err := New().Load([]string{writeFile(t, "redis.conf", line)}, nil)
		require.ErrorContains(t, err, want)
	}
}

func TestSeedsOfAnotherSourceReplace(t *testing.T) {
	common := writeFile(t, "common.conf", "cluster-seeds a:1\n")
	c := New()
	warnings, err := c.Load([]string{common, "--cluster-seeds", "b:1", "c:1", "--cluster-seeds", "d:1"}, nil)
	require.NoError(t, err)
	require.Empty(t, warnings)
	require.Equal(t, "b:1 c:1 d:1", c.String("cluster-seeds"))

	c = New()
	warnings, err = c.Load([]string{writeFile(t, "redis.conf", "include "+Quote(common)+"\ncluster-seeds b:1\n")}, nil)
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	require.Equal(t, "b:1", c.String("cluster-seeds"))
}

func FuzzSeeds(f *testing.F) {
	f.Add("a:1, b:2", "\t[::1]:3")
	f.Fuzz(func(t *testing.T, a, b string) {
		v, err := seedsCodec{}.parse([]string{a, b}, Value{})
		if err != nil {
			return
		}
		again, err := seedsCodec{}.parse([]string{v.str}, v)
		require.NoError(t, err)
		require.Equal(t, v, again)
	})
}

package config

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestPlaceholdersAreRefused(t *testing.T) {
	for _, name := range guardingSecrets {
		dir := t.TempDir()
		args := []string{"--dir", dir, "--" + name, "SECRET"}
		_, err := New().Load(args, nil)
		require.ErrorContains(t, err, "placeholder")
		require.ErrorContains(t, New().Set([]Pair{{name, "NEW"}}, true), "placeholder")
		require.NoError(t, New().Set([]Pair{{name, "secret"}, {"masterauth", "PASSWORD"}}, true))

		require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), nil, 0o600))
		c := New()
		warnings, err := c.Load(args, nil)
		require.NoError(t, err, "an existing node must survive the upgrade")
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], name)
		require.NoError(t, c.Set([]Pair{{"cluster-secret", "better"}, {"cluster-secret-alternate", c.String("cluster-secret")}}, true))
	}
}

func TestSentinelWithPlaceholder(t *testing.T) {
	_, err := New().Load([]string{writeFile(t, "new.conf", "requirepass PASSWORD\n"), "--sentinel"}, nil)
	require.ErrorContains(t, err, "placeholder")
	warnings, err := New().Load([]string{writeFile(t, "old.conf", "requirepass PASSWORD\nsentinel myid 1\n"), "--sentinel"}, nil)
	require.NoError(t, err)
	require.Len(t, warnings, 1)
}

func TestPlaceholdersOfTheManual(t *testing.T) {
	testrun.Tier2(t)
	use := regexp.MustCompile(`(?:requirepass|cluster-secret|cluster-secret-alternate) ([A-Z][A-Z_]+)\b`)
	found := 0
	for _, pattern := range []string{"../*.md", "../docs/*/*.md", "../packaging/*.conf"} {
		paths, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, path := range paths {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			for _, match := range use.FindAllStringSubmatch(string(text), -1) {
				require.Error(t, CheckSecret(match[1]), "%s: %s", path, match[0])
				found++
			}
		}
	}
	require.Positive(t, found)
}

package config

import (
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"
)

func newAgeKey() *age.HybridIdentity {
	key, err := age.GenerateHybridIdentity()
	if err != nil {
		panic(err)
	}
	return key
}

func TestArchiveValues(t *testing.T) {
	key := newAgeKey().Recipient().String()
	for name, c := range map[string]struct{ valid, invalid []string }{
		"archive-url": {
			[]string{"", "s3://bucket", "s3://my.bucket/a/b/", "file:///var/a@b"},
			[]string{"bucket", "/var/a", "s3://", "s3:bucket", "s3://host:9000/b", "s3://bucket/a/../b", "s3://bucket//a", "s3://bucket/a?b",
				"s3://bucket/a\nb", "https://bucket/a", "file://var/a", "file:a", "file:///", " file:///a", "s3://bucket/" + strings.Repeat("a", 1024)},
		},
		"archive-endpoint": {
			[]string{"", "https://s3.example", "http://[::1]:9000/"},
			[]string{"s3.example", "s3.example:9000", "ftp://s3.example", "http://", "http://s3.example:70000", "http://s3.example/bucket"},
		},
		"archive-region":         {[]string{"", "auto", "eu-west-1"}, []string{"a.example", "a/", "a#", "-a", "a b", "a\n"}},
		"archive-retention":      {[]string{"1s", "1500ms", "90m", "36500d"}, []string{"", "7", "d", "999ms", "-1d", "1.5h", "1h30m", "6M", "213504d"}},
		"archive-max-delay":      {[]string{"100ms", "1m"}, []string{"99ms", "61s", "1h", "0d"}},
		"archive-spool-limit":    {[]string{"1048576"}, []string{"0", "1m"}},
		"archive-encryption-key": {[]string{"", key, key + " " + key}, []string{"age1", key[:len(key)-1], key + " #"}},
	} {
		for _, value := range c.valid {
			got, err := Canonical([]Pair{{name, value}}, nothingShared)
			require.NoError(t, err, "%s %q", name, value)
			require.Equal(t, value, got[0].Value)
		}
		for _, value := range c.invalid {
			_, err := Canonical([]Pair{{name, value}}, nothingShared)
			require.Error(t, err, "%s %q", name, value)
		}
	}
	c := New()
	require.NoError(t, set(c, "archive-retention", "48h"))
	require.Equal(t, "2d", c.String("archive-retention"))
	require.EqualValues(t, 48*3600*1000, c.Int("archive-retention"))
}

func TestArchiveSecretsAreNotEchoed(t *testing.T) {
	private := newAgeKey().String()
	for _, line := range []string{
		"archive-url s3://id:hunter2@bucket/a", "archive-url s3://bucket/hunter2@bucket", "archive-url s3://bucket?secret=hunter2",
		"archive-endpoint https://id:hunter2@s3.example", `archive-url "s3://id:hunter2@bucket`, "archive-url=s3://id:hunter2@bucket",
		"archive-access-key hunter2", "archive-encryption-key " + private, "encryption " + private, private,
	} {
		_, err := New().Load([]string{"-"}, strings.NewReader(line))
		require.Error(t, err, line)
		require.NotContains(t, err.Error(), "hunter2")
		require.NotContains(t, strings.ToUpper(err.Error()), private[20:])
	}
}

func TestArchivePathsAreProtected(t *testing.T) {
	c := New()
	_, err := c.Load([]string{"--enable-protected-configs", "local"}, nil)
	require.NoError(t, err)
	for _, p := range []Pair{{"Archive-URL", "file:///a"}, {"archive-endpoint", "http://127.0.0.1:1"}, {"archive-endpoint", ""}} {
		require.ErrorContains(t, c.Set([]Pair{p}, false), "can't set protected config")
		require.NoError(t, c.Set([]Pair{p}, true))
	}
	require.NoError(t, c.Set([]Pair{{"archive-url", "s3://bucket"}}, false))
	require.NoError(t, c.Set([]Pair{{"archive-url", ""}}, false))
}

func TestSentinelRefusesArchive(t *testing.T) {
	_, err := NewSentinel().Load([]string{"--archive-url", "s3://bucket"}, nil)
	require.ErrorContains(t, err, errSentinelArchive)
	require.ErrorContains(t, set(NewSentinel(), "archive-retention", "1d"), errSentinelArchive)
}

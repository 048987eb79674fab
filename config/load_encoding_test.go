package config

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// utf16LE encodes Latin-1 characters as UTF-16LE without a byte order mark.
func utf16LE(text string) string {
	var b []byte
	for _, r := range text {
		b = append(b, byte(r), 0)
	}
	return string(b)
}

// loadEachWay loads content as a file, as an included file and from standard input.
func loadEachWay(t *testing.T, content string, check func(c *Config, source string, err error)) {
	path := writeFile(t, "redis.conf", content)
	c := New()
	_, err := c.Load([]string{path}, nil)
	check(c, path, err)
	c, _, err = load(t, "include "+strconv.Quote(path))
	check(c, path, err)
	c, _, err = load(t, content)
	check(c, "stdin", err)
}

func TestLoadAndRewriteEncodings(t *testing.T) {
	const text = "port 7001\r\n# café\r\nrequirepass café\r\n"
	rewritten := func(t *testing.T, content string) string {
		path := writeFile(t, "redis.conf", content)
		c := New()
		_, err := c.Load([]string{path, "--port", "7002"}, nil)
		require.NoError(t, err)
		require.NoError(t, c.Rewrite())
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(got)
	}
	want := rewritten(t, text)
	require.True(t, strings.HasPrefix(want, "port 7002\n# café\n"), want)
	for name, content := range map[string]string{
		"UTF-8 with a mark": "\ufeff" + text,
		"UTF-16":            "\xff\xfe" + utf16LE(text),
		"carriage returns":  strings.ReplaceAll(text, "\n", ""),
	} {
		t.Run(name, func(t *testing.T) {
			loadEachWay(t, content, func(c *Config, _ string, err error) {
				require.NoError(t, err)
				require.EqualValues(t, 7001, c.Int("port"))
				require.Equal(t, "café", c.String("requirepass"))
			})
			require.Equal(t, want, rewritten(t, content))
		})
	}
}

// Every line of this file after the comment starts with a NUL, so Redis ignores the password.
func TestUnmarkedUTF16IsRefused(t *testing.T) {
	content := utf16LE("# comment\nrequirepass secret\n")
	loadEachWay(t, content, func(_ *Config, source string, err error) {
		require.ErrorContains(t, err, "UTF-16")
		require.ErrorContains(t, err, source)
	})

	path := writeFile(t, "redis.conf", "port 7001\n")
	c := New()
	_, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	require.ErrorContains(t, c.Rewrite(), "UTF-16")
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, content, string(got))
}

func TestErrorsNamePastedCharacters(t *testing.T) {
	for line, want := range map[string]string{
		"port\u00a07000":  "Unicode space U+00A0",
		"\u200bport 7000": "invisible character U+200B",
		"save “”":         "typographic quote “",
	} {
		_, _, err := load(t, line)
		require.ErrorContains(t, err, want)
	}
	for _, line := range []string{"port é", "requirepass “a b”"} {
		_, _, err := load(t, line)
		require.Error(t, err)
		require.NotContains(t, err.Error(), "The line contains")
	}
}

// As a pattern, this path matches nothing, and the node would start with the defaults.
func TestLoadPathWithBrackets(t *testing.T) {
	c := New()
	_, err := c.Load([]string{writeFile(t, "redis [copy].conf", "port 7001\n")}, nil)
	require.NoError(t, err)
	require.EqualValues(t, 7001, c.Int("port"))
}

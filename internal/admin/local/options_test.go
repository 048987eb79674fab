package local

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestReachableIP(t *testing.T) {
	for bind, want := range map[string]string{
		"* -::*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1", "-::1 127.0.0.2": "127.0.0.2", "-::1": "::1",
	} {
		ip, err := reachableIP("bind", strings.Fields(bind))
		require.NoError(t, err)
		require.Equal(t, want, ip.String(), bind)
	}
}

func TestDefaultDashboardPort(t *testing.T) {
	for port, want := range map[int]int{7000: 27000, 45535: 65535, 45536: 25536} {
		require.Equal(t, want, defaultDashboardPort(port))
	}
}

func TestDirectiveAfterAnOptionWithoutValue(t *testing.T) {
	for _, option := range []string{"--search", "--tls", "--proxy", "--sentinel"} {
		o, err := parseLocal([]string{option, "--maxmemory", "1gb"})
		require.NoError(t, err, option)
		require.Regexp(t, `--maxmemory "?1gb`, strings.Join(o.directives, " "), option)
	}
}

func TestValueCompressionNeedsNoValue(t *testing.T) {
	for line, want := range map[string]string{
		"--value-compression": "yes", "--value-compression --tls": "yes", "--value-compression no": "no",
	} {
		o, err := parseLocal(strings.Fields(line))
		require.NoError(t, err, line)
		require.Regexp(t, `^--value-compression "?`+want, o.directives[0], line)
	}
}

// FuzzParseLocal checks that no value can add a directive or break the quoting.
func FuzzParseLocal(f *testing.F) {
	f.Add("--bind|a|-::1|-port|7000|--save|--requirepass=a \"b\nport 1")
	f.Fuzz(func(t *testing.T, line string) {
		o, _ := parseLocal(strings.Split(line, "|"))
		for _, d := range o.directives {
			words, ok := resp.SplitWords([]byte(d), nil)
			require.True(t, ok && len(words) >= 2, d)
			require.NotContains(t, d, "\n")
		}
	})
}

package server

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/testrun"
)

// sweepProbes are numbers, lists and words of several shapes. Most directives refuse most of them.
var sweepProbes = []string{
	"yes", "no", "0", "1", "2", "10", "77", "256", "1000", "0.1", "5mb", "2147483647", "9223372036854775807", "-1", "50%", "", "x", "a b", "1 2 3",
	"KEA", "g$lshzxetdnKEm", "normal 1gb 0 0", "pubsub 1mb 0 10", "50 99.9", "no one", "127.0.0.1", "{title}",
}

// sweepValues returns the probes, the directive's default, and the choices that its codec lists when it refuses a value.
func sweepValues(d *config.Directive) []string {
	values := append(slices.Clone(sweepProbes[:times(len(sweepProbes), 4)]), d.Default())
	if d.Kind() == "one of" {
		_, err := config.New().Load([]string{"--" + d.Name, "?"}, nil)
		values = append(values, strings.Split(listedChoices.FindStringSubmatch(err.Error())[1], ", ")...)
	}
	return values
}

var listedChoices = regexp.MustCompile(`must be one of the following: (.*)`)

// sweepSpares are directives that would take the test's connection away, or open
// ports.
var sweepSpares = []string{"port", "bind", "requirepass", "maxclients", "timeout", "dashboard-port", "metrics-port", "metrics-bind", "tls-port", "maxmemory-clients"}

// TestSetEveryDirective: CONFIG SET of anything to anything is done, and CONFIG
// GET shows it, or refused in Redis' words; the node serves on.
func TestSetEveryDirective(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c := n.dial()
		get := func(name string) string {
			reply := c.do("CONFIG", "GET", name)
			return strings.TrimSuffix(strings.TrimPrefix(reply, fmt.Sprintf("*[$%q $", name)), "]")
		}
		for _, d := range config.Directives {
			if slices.Contains(sweepSpares, d.Name) {
				continue
			}
			before := get(d.Name)
			shown, changes := before, 0
			for _, value := range sweepValues(d) {
				reply := c.do("CONFIG", "SET", d.Name, value)
				if reply == "+OK" {
					changes++
					require.False(t, d.Immutable(), d.Name)
					require.Equal(t, "+PONG", c.do("PING"))
					shown = get(d.Name)
					continue
				}
				require.True(t, strings.HasPrefix(reply, "-ERR CONFIG SET failed (possibly related to argument '"+d.Name+"') - "), "%s %q: %s", d.Name, value, reply)
				require.Equal(t, shown, get(d.Name), "a refused CONFIG SET changes nothing")
				switch {
				case d.Immutable():
					require.Contains(t, reply, "can't set immutable config")
				case d.Protected():
					require.Contains(t, reply, "can't set protected config")
				}
			}
			if !d.Immutable() && !d.Protected() && d.Status != config.NotBuilt {
				require.NotZero(t, changes, d.Name)
				value := strings.Trim(before, `"`)
				require.Equal(t, "+OK", c.do("CONFIG", "SET", d.Name, value), "%s %q", d.Name, value)
				require.Equal(t, before, get(d.Name))
			}
		}
		require.Equal(t, "+OK", c.do("SET", "k", "v"))
	})
}

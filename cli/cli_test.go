package cli

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ran is how a run of the command line ended.
type ran struct {
	status   int
	out, err string
}

// runWith runs a command line with an input and an environment, given as "NAME=value".
func runWith(t *testing.T, input string, env []string, args ...string) ran {
	t.Helper()
	var out, err bytes.Buffer
	getenv := func(name string) string {
		for _, e := range env {
			if value, ok := strings.CutPrefix(e, name+"="); ok {
				return value
			}
		}
		return ""
	}
	status := Run(context.Background(), args, Streams{In: strings.NewReader(input), Out: &out, Err: &err, Getenv: getenv})
	return ran{status, unwrapped(t, out.String()), unwrapped(t, err.String())}
}

func run(t *testing.T, args ...string) ran {
	t.Helper()
	return runWith(t, "", nil, args...)
}

func TestWrongUsage(t *testing.T) {
	for line, want := range map[string]string{
		"bogus":                            `unknown subcommand "bogus"`,
		"chek":                             "did you mean check?",
		"check":                            "usage: clusternode cluster check",
		"check a:1 b:2 c:3":                "usage: clusternode cluster check",
		"check --bogus a:1":                "unknown option --bogus",
		"check --replicas 1 a:1":           "check does not take --replicas",
		"create --replicas x a:1":          `--replicas: "x" must be an integer of at least 0`,
		"create --cluster-replicas -1 a:1": `--replicas: "-1" must be an integer of at least 0`,
		"create a:1 --replicas":            "--replicas needs a value: --replicas N",
		"create --yes=1 a:1":               "--yes=1 takes no value",
		"check no/where":                   `"no/where" is not HOST:PORT`,
		"check host:0":                     `"host:0" is not HOST:PORT`,
		"call --only-masters --only-replicas 7000 PING": "are mutually exclusive",
	} {
		got := run(t, strings.Fields(line)...)
		require.Equal(t, exitUsage, got.status, line)
		require.Contains(t, got.err, want, line)
		require.Empty(t, got.out, line)
	}
	require.Equal(t, exitUsage, run(t).status)
}

func TestHelp(t *testing.T) {
	all := run(t, "--help")
	require.Zero(t, all.status)
	require.Equal(t, all, run(t, "help"))
	for _, v := range subcommands {
		require.Contains(t, all.out, "\n  "+v.name+" ")
		one := run(t, v.name, "--help")
		require.Zero(t, one.status)
		require.Contains(t, one.out, "Usage: clusternode cluster "+v.name)
		require.Contains(t, one.out, "Example:\n  clusternode cluster "+v.name)
		for _, name := range v.options {
			require.NotNil(t, findOption(name), "%s: --%s", v.name, name)
		}
		require.Equal(t, one, run(t, "help", v.name))
	}
}

func TestParseArgs(t *testing.T) {
	for line, want := range map[string]struct {
		words string
		check func(o options) bool
	}{
		"-a secret check h:1 --cluster-yes":      {"check h:1", func(o options) bool { return o.who.Password == "secret" && o.yes }},
		"create h:1 --cluster-replicas 2 h:2":    {"create h:1 h:2", func(o options) bool { return o.replicas == 2 }},
		"create --replicas=2 h:1":                {"create h:1", func(o options) bool { return o.replicas == 2 }},
		"call --only-masters h:1 GET -a --quiet": {"call h:1 GET -a --quiet", func(o options) bool { return o.onlyPrimaries && !o.quiet && o.who.Password == "" }},
		"call h:1 PING --cluster-only-masters":   {"call h:1 PING", func(o options) bool { return o.onlyPrimaries }},
		"check -- --yes":                         {"check --yes", func(o options) bool { return !o.yes }},
		"call h:1 LRANGE l 0 -1":                 {"call h:1 LRANGE l 0 -1", func(options) bool { return true }},
	} {
		var o options
		words, _, err := parseArgs(strings.Fields(line), &o)
		require.NoError(t, err, line)
		require.Equal(t, want.words, strings.Join(words, " "), line)
		require.True(t, want.check(o), line)
	}
}

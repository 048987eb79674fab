//go:build integration && !race

package main_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// TestLocalTLS restarts one cluster with and without TLS, and connects with the options that local prints.
func TestLocalTLS(t *testing.T) {
	t.Parallel()
	dir, port := t.TempDir(), strconv.Itoa(freePorts(t, 4))
	for i, args := range [][]string{{"--tls"}, {"--tls", "--requirepass", "secret"}, nil, {"--tls"}} {
		p := launch(t, nil, append([]string{"local", "--port", port, "--dir", dir, "--primaries", "2"}, args...)...)
		p.prints("Ctrl-C stops")
		printed := regexp.MustCompile(`redis-cli -c -p \d+(.*) set greeting`).FindStringSubmatch(p.output())[1]
		options := strings.Fields(strings.Replace(printed, "--askpass", "-a secret", 1))
		poll.Until(t, func() bool { // Changed ports spread by gossip.
			status, out := run(t, append([]string{"cluster", "check", port}, options...)...)
			require.NotContains(t, out, "[WARNING] clients need a password")
			return status == 0
		}, "check finds no problem")
		status, out := run(t, "health", port)
		require.Zero(t, status, out)
		if i == 0 {
			require.Contains(t, options, filepath.Join(dir, "tls", "ca.crt"))
			require.Contains(t, p.output(), "A browser needs the client certificate")
			status, out = run(t, "cluster", "check", port)
			require.Equal(t, 1, status)
			require.Contains(t, out, "--tls")
		}
		p.stop()
	}
}

func TestLocalPasswordProtectsTheBus(t *testing.T) {
	t.Parallel()
	for want, args := range map[string][]string{"secret": nil, "password": {"--cluster-secret", ""}} {
		p, port := local(t, 1, append(args, "--requirepass", "two words")...)
		c := dial(t, port)
		require.Equal(t, "+OK", c.do("AUTH", "two words"))
		require.Contains(t, c.do("CLUSTER", "INFO"), "cluster_bus_authentication:"+want)
		require.NotContains(t, p.output(), "wrong offset")
		p.stop()
	}
}

func TestLocalUsers(t *testing.T) {
	t.Parallel()
	const rules = "on >secret +cluster +info +psync +replconf +ping"
	file := writeFile(t, "users.acl", "user default off\nuser node "+rules+"\nuser app on >other ~* +@all\n")
	for _, users := range []string{"--aclfile users.acl", "--user default off --user node " + rules + " --user app on >other ~* +@all"} {
		port := freePorts(t, 2)
		args := strings.Fields(fmt.Sprintf("local --port %d --primaries 1 %s --masteruser node --masterauth secret", port, users))
		p := launch(t, func(cmd *exec.Cmd) { cmd.Dir = filepath.Dir(file) }, args...)
		p.prints("Ctrl-C stops")
		require.Contains(t, p.output(), fmt.Sprintf("redis-cli -c -p %d --user node --askpass set", port))
		c := dial(t, port)
		require.Contains(t, c.do("PING"), "NOAUTH")
		require.Equal(t, "+OK", c.do("AUTH", "app", "other"))
		require.Equal(t, "+OK", c.do("SET", "a", "1"))
		require.Equal(t, ":1", c.do("WAIT", "1", "0"))
		p.stop()
	}
}

func TestLocalExplainsAccessErrors(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--user default off":                                          `as user "default": NOAUTH`,
		"--user default on nopass +@all -psync":                       "NOPERM",
		"--user default on nopass +@all -cluster|meet":                "Set --masteruser and --masterauth",
		"--user node on >a +@all --masteruser node --masterauth b":    `as user "node": WRONGPASS`,
		"--masterauth b":                                              "without any password configured",
		"--masteruser node":                                           "masteruser needs masterauth",
		"--tls-port 1":                                                "use the option --tls",
		"--tls --tls-cert-file a.crt":                                 "--tls creates its own certificates",
		"--aclfile " + writeFile(t, "bad.acl", "user a on +nosuch\n"): "bad.acl",
	} {
		status, out := run(t, append([]string{"local", "--primaries", "1", "--port", strconv.Itoa(freePorts(t, 2))}, strings.Fields(args)...)...)
		require.Equal(t, 1, status, args)
		require.Contains(t, out, want)
	}
}

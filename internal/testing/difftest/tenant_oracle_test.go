//go:build oracle

package difftest

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestDiffThroughTenant compares a tenant with a standalone Redis 7.2, in every second history with notifications. The
// proxy is on a replica, which must have the owner's data after each history. Another tenant must keep its key.
func TestDiffThroughTenant(t *testing.T) {
	if !slices.Contains(OraclesWanted(), "redis72") {
		t.Skip("needs the oracle redis72")
	}
	t.Parallel()
	seed := envInt(t, "SEED", uint64(time.Now().UnixNano())) + 2
	fmt.Printf("SEED=%d through a tenant\n", seed-2)
	ours, oracle := binaries(t, "redis72")
	start := func(bin testserver.Binary, password string, more ...string) (addr, port string) {
		s := testserver.Start(t, bin, testserver.Options{Args: slices.Concat(options, more, []string{"--requirepass", password})})
		return password + "@" + s.Addr, strconv.Itoa(s.Port)
	}
	await := func(addr string, args ...string) (v testserver.Value) {
		poll.Passes(t, func(t *poll.Attempt) {
			var err error
			v, err = once(addr, args...)
			require.NoError(t, err)
			require.False(t, v.IsError(), "%q: %s", args, v)
		})
		return v
	}
	proxyPort, err := testserver.FreePort()
	require.NoError(t, err)
	node := []string{"--cluster-enabled", "yes", "--cluster-databases", "2", "--masterauth", "admin",
		"--cluster-secret", "the-secret-of-the-differential-test"}
	owner, _ := start(ours, "admin", node...)
	replica, _ := start(ours, "admin", append(node, "--proxy-port", strconv.Itoa(proxyPort))...)
	voter, _ := start(ours, "admin", node...)
	require.NoError(t, testserver.Form(testserver.Shards(1), nodeAt(owner), nodeAt(replica), nodeAt(voter)))
	require.NoError(t, testserver.StartReplication(nodeAt(replica), nodeAt(owner)))
	await(owner, "CLUSTER", "VOTERS", "SET", "3")
	add := func(name string) (addr string) {
		password := "the-password-of-" + name
		await(owner, "CLUSTER", "TENANT", "ADD", name, "PASSWORD", password)
		addr = password + "@127.0.0.1:" + strconv.Itoa(proxyPort)
		await(addr, "SET", "name", name)
		return addr
	}
	p, other := Pair{Ours: add("compared"), Owner: owner, Name: oracle.Name, Tenant: true}, add("other")
	p.Oracle, _ = start(oracle, "the-password-of-compared")

	var last History
	check := func() {
		poll.Passes(t, func(t *poll.Attempt) {
			if await(owner, "DEBUG", "DIGEST").Str == await(replica, "DEBUG", "DIGEST").Str {
				return
			}
			// DEBUG DIGEST is quicker, but tells a score of -0 from 0, which depends on the encoding as in Redis.
			password, addr, _ := strings.Cut(owner, "@")
			out, err := exec.Command(ours.Path, "cluster", "verify", "--pass", password, addr).CombinedOutput()
			require.NoError(t, err, "%s", out)
		}, "the replica differs after\n%s", last.Format())
		require.Equal(t, "other", await(other, "GET", "name").Str)
	}
	playRandom(t, t.TempDir(), &Servers{name: oracle.Name, plain: p}, seed, int(envInt(t, "COMMANDS", 100_000)), func(h History) History {
		check()
		if !last.Events {
			h = eventHistory(h)
		}
		last = h
		return h
	})
	check()
}

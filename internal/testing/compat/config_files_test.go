package compat

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// startFromFile starts a server from a configuration file, in the directory of that file.
func startFromFile(t *testing.T, bin testserver.Binary, file string, args ...string) *testserver.Server {
	return testserver.Start(t, bin, testserver.Options{Verb: file, Dir: filepath.Dir(file), Args: append(args, "--bind", "127.0.0.1")})
}

// rewrittenDirectives are the names and values that CONFIG REWRITE writes into the recorded redis.conf.
var rewrittenDirectives = []string{
	"maxmemory", "3gb", "maxmemory-policy", "volatile-lfu", "save", "900 1 60 5000", "notify-keyspace-events", "Ex",
	"client-output-buffer-limit", "pubsub 1mb 512kb 7", "masterauth", "two \"words\"", "rdb-version", "10", "availability-zone", "eu-1a",
}

// settings lists the ACL users and the rewritten directives.
func settings(t *testing.T, s *testserver.Server) string {
	lines := texts(do(t, s, "ACL", "LIST"))
	for pair := range slices.Chunk(rewrittenDirectives, 2) {
		lines = append(lines, render(do(t, s, "CONFIG", "GET", pair[0])))
	}
	return strings.Join(lines, "\n") + "\n"
}

func startConfigured(t *testing.T, bin testserver.Binary, dir string) *testserver.Server {
	return startFromFile(t, bin, filepath.Join(dir, "redis.conf"), "--aclfile", filepath.Join(dir, "users.acl"))
}

func loadConfig(t *testing.T, bin testserver.Binary, dir, want string) {
	s := startConfigured(t, bin, dir)
	require.Equal(t, want, settings(t, s))
	do(t, s, "AUTH", "app", "secret")
}

// sentinelState lists what a sentinel saves about itself and the primary named "shop", except for ports.
func sentinelState(t *testing.T, s *testserver.Server) string {
	lines := []string{"myid " + do(t, s, "SENTINEL", "MYID").Str, render(do(t, s, "SENTINEL", "CONFIG", "GET", "sentinel-user"))}
	saved := []string{"ip", "quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs", "config-epoch", "num-slaves", "num-other-sentinels"}
	for pair := range slices.Chunk(texts(do(t, s, "SENTINEL", "MASTER", "shop")), 2) {
		if slices.Contains(saved, pair[0]) {
			lines = append(lines, strings.Join(pair, " "))
		}
	}
	for _, other := range do(t, s, "SENTINEL", "SENTINELS", "shop").Elems {
		fields := texts(other)
		lines = append(lines, "sentinel "+fields[slices.Index(fields, "runid")+1])
	}
	return strings.Join(lines, "\n") + "\n"
}

var instanceAddress = regexp.MustCompile(`127\.0\.0\.1 \d+`)

func loadSentinel(t *testing.T, bin testserver.Binary, dir, want string) {
	// The recorded ports may belong to other servers by now.
	file := filepath.Join(dir, "sentinel.conf")
	writeFile(t, file, instanceAddress.ReplaceAllStringFunc(readFile(t, file), func(string) string {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		return "127.0.0.1 " + strconv.Itoa(port)
	}))
	s := startFromFile(t, bin, file, "--sentinel")
	require.Equal(t, want, sentinelState(t, s))
	do(t, s, "SENTINEL", "FLUSHCONFIG")
	for _, line := range []string{"auth-pass shop secret", "current-epoch 7", "leader-epoch shop 6"} {
		require.Contains(t, readFile(t, file), fmt.Sprintf("sentinel %s\n", line))
	}
}

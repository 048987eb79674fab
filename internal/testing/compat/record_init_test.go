//go:build release

package compat

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// recordInit records a directory of `clusternode init` after its cluster has formed, stored data and crashed.
func recordInit(t *testing.T, bin testserver.Binary, dir string) {
	work := filepath.Join(t.TempDir(), "prod")
	nodes := strings.Fields("--zone a 127.0.0.1:7000 --zone b 127.0.0.1:7001 --zone c 127.0.0.1:7002")
	runTool(t, bin, append([]string{"init", "--out", work}, nodes...)...)
	assignInitPorts(t, work)
	c := startInit(t, bin, work)
	first := c.login(c.nodes[0], "default", c.profile.Password)
	for _, command := range []string{"ACL SETUSER app on ~* +@all >", "CLUSTER TENANT ADD jobs PASSWORD "} {
		poll.Until(t, func() bool {
			v, err := first.conn.Do(strings.Fields(command + initPassword)...)
			require.NoError(t, err)
			return !v.IsError()
		}, command)
	}
	for _, user := range []string{"app", "jobs"} {
		c.proxy(user, initPassword).do("SET", "owner", user)
	}
	writeFile(t, dir+".txt", c.state())
	for _, s := range c.nodes {
		conn := c.login(s, "default", c.profile.Password)
		poll.Contains(t, "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0", func() string {
			return conn.do("INFO", "persistence").Str
		}, "the AOF rewrite")
		conn.do("CLUSTER", "SAVECONFIG")
	}
	for _, s := range c.nodes {
		require.NoError(t, s.Signal(syscall.SIGSTOP))
	}
	for _, s := range c.nodes {
		s.Crash()
	}
	copyNodeFiles(t, &testserver.Server{Dir: c.dir}, dir)
}

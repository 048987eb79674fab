package main

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestEveryDirective runs a node with everything switched on that can be: a
// directive that the table calls built and that nobody has read is one that
// would be accepted and ignored.
func TestEveryDirective(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	dir := t.TempDir()
	t.Chdir(dir)
	replica := configOfReplica(t, bin)
	require.NoError(t, os.Chdir(dir)) // the node has moved into its own
	port, err := testserver.FreePort()
	require.NoError(t, err)
	proxyPort, err := testserver.FreePort()
	require.NoError(t, err)
	metricsPort, err := testserver.FreePort()
	require.NoError(t, err)
	cfg := config.New()
	status := make(chan int)
	go func() {
		status <- runNode(cfg, []string{
			"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--unixsocket", "sock", "--cluster-enabled", "yes",
			"--dir", dir, "--logfile", filepath.Join(dir, "log"), "--syslog-enabled", "yes", "--maxmemory", "1gb",
			"--appendonly", "yes", "--proxy-port", strconv.Itoa(proxyPort), "--metrics-port", strconv.Itoa(metricsPort),
		})
	}()
	var nc net.Conn
	poll.Until(t, func() bool {
		nc, err = net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		return err == nil
	})
	defer nc.Close()
	scrape, err := http.NewRequest("GET", "http://127.0.0.1:"+strconv.Itoa(metricsPort)+"/metrics", nil)
	require.NoError(t, err)
	scrape.Header.Set("Authorization", "Bearer token")
	var page *http.Response
	poll.NoError(t, func() (err error) {
		page, err = http.DefaultClient.Do(scrape)
		return err
	}, "the metrics port, which opens after the client port")
	require.NoError(t, page.Body.Close())
	// Commands whose directives are read when they run.
	_, err = nc.Write([]byte("DEBUG JMAP\r\nMODULE UNLOAD x\r\nCONFIG SET dbfilename x\r\nCLIENT LIST\r\nSHUTDOWN NOSAVE\r\n"))
	require.NoError(t, err)
	require.Zero(t, <-status)
	unasked := replica.Unasked()
	require.Empty(t, slices.DeleteFunc(cfg.Unasked(), func(name string) bool { return !slices.Contains(unasked, name) }))
	checkEffects(t, cfg, replica)
	require.NoFileExists(t, "sock")
}

// configOfReplica is the configuration of a node that has followed a primary and
// said INFO.
func configOfReplica(t *testing.T, bin testserver.Binary) *config.Config {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	primary := testserver.Start(t, bin, testserver.Options{Args: []string{"--repl-diskless-sync-delay", "0"}})
	host, primaryPort, err := net.SplitHostPort(primary.Addr)
	require.NoError(t, err)
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	cfg := config.New()
	status := make(chan int)
	go func() {
		status <- runNode(cfg, []string{"--port", strconv.Itoa(port), "--save", "", "--dir", t.TempDir(), "--logfile", filepath.Join(t.TempDir(), "log"), "--replicaof", host + " " + primaryPort})
	}()
	poll.Until(t, func() bool {
		c, err := testserver.Dial(addr)
		if err != nil {
			return false
		}
		defer c.Close()
		v, err := c.Do("INFO")
		return err == nil && strings.Contains(v.Str, "master_link_status:up")
	})
	c, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	defer c.Close()
	_, err = c.Write([]byte("SHUTDOWN NOSAVE\r\n"))
	require.NoError(t, err)
	require.Zero(t, <-status)
	return cfg
}

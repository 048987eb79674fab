//go:build oracle

package server

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func startNewer(t *testing.T, name string, o testserver.Options) (do func(args ...string) testserver.Value) {
	bin, err := testserver.Oracle(name)
	require.NoError(t, err)
	c, err := testserver.Dial(testserver.Start(t, bin, o).Addr)
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	return func(args ...string) testserver.Value {
		v, err := c.Do(args...)
		require.NoError(t, err, "%q", args)
		return v
	}
}

// A user of Redis 8.8 or Valkey 9.1 may have a rule for any of its categories and commands.
func TestNewerRewrittenFilesLoad(t *testing.T) {
	for _, name := range []string{"redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			conf := filepath.Join(dir, "server.conf")
			require.NoError(t, os.WriteFile(conf, []byte("cluster-enabled yes\n"), 0o600))
			busPort, err := testserver.FreePort()
			require.NoError(t, err)
			do := startNewer(t, name, testserver.Options{Dir: dir, Verb: conf, Args: []string{"--cluster-port", strconv.Itoa(busPort)}})
			rules := []string{"ACL", "SETUSER", "app"}
			for _, category := range do("ACL", "CAT").Elems {
				rules = append(rules, "+@"+category.Str)
			}
			for _, command := range do("COMMAND", "LIST").Elems {
				rules = append(rules, "-"+strings.ToLower(command.Str))
			}
			require.Equal(t, "OK", do(rules...).Str)
			require.Equal(t, "OK", do("CLUSTER", "ADDSLOTSRANGE", "0", "16383").Str)
			require.Equal(t, "OK", do("CLUSTER", "SAVECONFIG").Str)
			require.Equal(t, "OK", do("CONFIG", "REWRITE").Str)
			nodes, err := os.ReadFile(filepath.Join(dir, "nodes.conf"))
			require.NoError(t, err)
			ourDir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(ourDir, "nodes.conf"), nodes, 0o600))

			port, err := testserver.FreePort()
			require.NoError(t, err)
			busPort, err = testserver.FreePort()
			require.NoError(t, err)
			c := startNode(t, false, "--include", conf, "--dir", ourDir, "--port", strconv.Itoa(port), "--cluster-port", strconv.Itoa(busPort)).dial()
			require.Contains(t, c.do("CLUSTER", "MYID"), do("CLUSTER", "MYID").Str)
			require.Contains(t, c.do("CLUSTER", "NODES"), "0-16383")
			require.Contains(t, c.do("ACL", "GETUSER", "app"), "-get ")
		})
	}
}

func TestNewerObservationCommands(t *testing.T) {
	for name, lines := range map[string]string{
		"redis88": `hotkeys get; hotkeys stop; hotkeys reset; hotkeys start; hotkeys start metrics 0; hotkeys start metrics 2 cpu cpu;
			hotkeys start metrics 2 cpu; hotkeys start metrics 1 x; hotkeys start metrics 1 cpu count 65; hotkeys start metrics 1 cpu duration 0;
			hotkeys start metrics 1 cpu sample 0; hotkeys start metrics 1 cpu slots 1 1; hotkeys start metrics 1 cpu count; hotkeys start metrics 1 cpu a b;
			hotkeys start metrics 2 net cpu; hotkeys start metrics 1 cpu; hotkeys reset; hotkeys stop; hotkeys stop; hotkeys reset; hotkeys get;
			client kill maxage 0; client kill maxage x; client kill maxage 100000; command info hotkeys|start hotkeys|get hotkeys|stop hotkeys|reset`,
		"valkey91": `commandlog get 1 x; commandlog get -2 slow; commandlog get x y; commandlog len x; commandlog get 1 large-reply;
			client list not-id x; client list id 99999 88888 db 1; client list not-type x; client list not-user x; client list idle 0;
			client list flags z; client list capa x; client list skipme yes name nobody; client kill id 99999 88888;
			client kill not-id 0; client kill not-db 0 type primary; client kill not-idle 1; bgsave cancel; bgsave cancel x; shutdown safe abort;
			commandlog reset large-request; commandlog len large-request; script show x; script load return;
			script show 63143b6f8007b98c53ca2149822777b3566f9241; client capa x redirect; readonly; readwrite; replicaof 127.0.0.1 PORT;
			get a; dbsize; flushall; ping; watch a; multi; get a; exec; readonly; get a; set a b; reset; get a;
			command info commandlog|get commandlog|len commandlog|reset client|capa script|show`,
	} {
		t.Run(name, func(t *testing.T) {
			silent := newFakePrimary(t)
			theirs := startNewer(t, name, testserver.Options{})
			_, port := startPort(t, false)
			c, err := testserver.Dial(net.JoinHostPort("127.0.0.1", port))
			require.NoError(t, err)
			defer c.Close()
			for line := range strings.SplitSeq(strings.ReplaceAll(lines, "PORT", silent.port()), ";") {
				ours, err := c.Do(strings.Fields(line)...)
				require.NoError(t, err)
				require.Equal(t, theirs(strings.Fields(line)...).String(), ours.String(), line)
			}
		})
	}
}

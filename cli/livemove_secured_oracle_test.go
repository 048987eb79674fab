//go:build oracle

package cli

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// securedSide is a cluster on which only the users of docs/data/migrating.md can log in. The test's own connections are
// older than that rule.
type securedSide struct {
	name    string // makes the passwords differ from those of the other side
	addr    string
	tls     []string // options for the target
	servers []*testserver.Server
	client  *routedClient
}

func startSecuredSide(t *testing.T, name string, withTLS bool) *securedSide {
	d := &securedSide{name: name}
	a := newAuthority(t)
	a.sign("node")
	a.sign("tool")
	for range 3 {
		args := []string{"--cluster-enabled", "yes", "--cluster-node-timeout", moveNodeTimeout, "--repl-diskless-sync-delay", "0", "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru"}
		if withTLS {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			args = append(args, "--tls-port", strconv.Itoa(port), "--tls-cert-file", a.file("node.crt"), "--tls-key-file", a.file("node.key"), "--tls-ca-cert-file", a.file("ca.crt"))
			d.addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
			d.tls = []string{"--tls", "--cacert", a.file("ca.crt"), "--cert", a.file("tool.crt"), "--key", a.file("tool.key")}
		}
		d.servers = append(d.servers, testserver.Start(t, serverBinary(t, name), testserver.Options{Args: args}))
	}
	if !withTLS {
		d.addr = d.servers[0].Addr
	}
	got := run(t, append([]string{"create", "--yes"}, addresses(d.servers)...)...)
	require.Zero(t, got.status, got)

	page, err := os.ReadFile("../docs/data/migrating.md")
	require.NoError(t, err)
	users := regexp.MustCompile(`(?m)^ACL SETUSER .*`).FindAllString(string(page), -1)
	require.Len(t, users, 2)
	d.client = newRoutedClient(t, d.servers...)
	for _, command := range append(users, "ACL SETUSER default off") {
		d.onAll(t, strings.Fields(strings.Replace(command, ">PASSWORD", ">"+name, 1))...)
	}
	return d
}

func (d *securedSide) onAll(t *testing.T, args ...string) (replies []testserver.Value) {
	t.Helper()
	for _, s := range d.servers {
		c, err := d.client.connect(s.Addr)
		require.NoError(t, err)
		v, err := c.Do(args...)
		require.NoError(t, err)
		require.False(t, v.IsError(), v.Str)
		replies = append(replies, v)
	}
	return replies
}

func (d *securedSide) asTarget() []string {
	return append([]string{"--user", "move-target", "-a", d.name}, d.tls...)
}

func (d *securedSide) asSource() []string {
	options := []string{"--from-user", "move-source", "--from-pass", d.name}
	for _, word := range d.tls {
		if name, isOption := strings.CutPrefix(word, "--"); isOption {
			word = "--from-" + name
		}
		options = append(options, word)
	}
	return options
}

func (d *securedSide) write(t *testing.T, writes []string, round int) {
	t.Helper()
	for i, operation := range writes {
		require.True(t, mixedWrite(t, d.client, fmt.Sprintf("op%d:%d", i, round), operation), operation)
	}
}

// TestMoveWithTLSAndUsers moves between sides that have different certificate authorities and passwords, or TLS on only one side.
func TestMoveWithTLSAndUsers(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for name, withTLS := range map[string]bool{"redis88": true, "valkey91": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, ours := startSecuredSide(t, name, withTLS), startSecuredSide(t, "ours", true)
			old.onAll(t, "FUNCTION", "LOAD", moveLibrary)
			writes := writesFor(name)
			for round, way := range [][2]*securedSide{{old, ours}, {ours, old}, {old, ours}} {
				source, target := way[0], way[1]
				options := slices.Concat(source.asSource(), target.asTarget())
				method := []string{"psync", "scan"}[round/2]
				source.write(t, writes, 2*round)
				p := startSyncProcess(t, target.addr, source.addr, append(options, "--replace", "--method", method)...)
				p.await(t, "synced", movePatience)
				source.write(t, writes, 2*round+1)
				if source.name == "valkey91" { // Sync lists the slot's keys on the target.
					source.client.must(t, "op0:0", fmt.Sprint("EXISTS $k; CLUSTER FLUSHSLOT ", slots.Of([]byte("op0:0"))))
				}
				p.cutOver(t)
				result, _ := compareJSON(t, exitOK, append(options, source.addr, target.addr)...)
				require.Greater(t, result.TargetKeys, len(writes))
				source.onAll(t, "CLIENT", "UNPAUSE")
			}
			for _, denials := range slices.Concat(old.onAll(t, "ACL", "LOG"), ours.onAll(t, "ACL", "LOG")) {
				for _, denial := range denials.Elems { // Sync warns of the source's settings if it may read them.
					require.Equal(t, "config|get", client.FieldOf(denial, "object"), denial.String())
				}
			}

			// One side's TLS options do not apply to the other, and an error names the options of its side.
			for _, command := range [][]string{{"compare", ours.addr, old.addr}, {"sync", old.addr, "--from", ours.addr}} {
				got := run(t, slices.Concat(command, old.asTarget(), []string{"--from-user", "move-source", "--from-pass", "ours"})...)
				require.Equal(t, exitProblems, got.status)
				require.Contains(t, got.err, "(--from-tls)")
			}
		})
	}
}

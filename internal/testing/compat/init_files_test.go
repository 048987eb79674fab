package compat

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/profile"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// initPassword is the password of the tenant and of the shared user in the recorded cluster of `clusternode init`.
const initPassword = "the-password-of-the-recorded-cluster"

// initCluster is a cluster that runs from the folders of `clusternode init`.
type initCluster struct {
	t       *testing.T
	dir     string
	profile profile.Profile
	nodes   []*testserver.Server
}

var (
	portDirective = regexp.MustCompile(`(?m)^(tls|proxy-tls|metrics|dashboard)-port \d+$`)
	nodeAddress   = regexp.MustCompile(`127\.0\.0\.1:\S+`)
	portInAddress = regexp.MustCompile(`[:@=]\d+\b`)
)

// assignInitPorts gives the nodes free ports in all files and in the names of their folders. Their client ports are
// consecutive, and it returns the next one, which is free too.
func assignInitPorts(t *testing.T, dir string) (next int) {
	folders := glob(t, dir, "127.0.0.1-*")
	next, err := testserver.FreePorts(len(folders) + 1)
	require.NoError(t, err)
	files, moved := []string{filepath.Join(dir, "profile")}, map[string]string{}
	for _, folder := range folders {
		old, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(folder), "127.0.0.1-"))
		require.NoError(t, err)
		moved[strconv.Itoa(old)], moved[strconv.Itoa(old+10000)] = strconv.Itoa(next), strconv.Itoa(next+10000)
		conf := filepath.Join(folder, "clusternode.conf")
		writeFile(t, conf, portDirective.ReplaceAllStringFunc(readFile(t, conf), func(line string) string {
			name, _, _ := strings.Cut(line, " ")
			if name == "tls-port" {
				return fmt.Sprint(name, " ", next)
			}
			return fmt.Sprint(name, " ", freePorts(t, 1)[0])
		}))
		require.NoError(t, os.Rename(folder, filepath.Join(dir, fmt.Sprint("new-", next))))
		next++
	}
	for _, temporary := range glob(t, dir, "new-*") { // a new name may be the old one of another folder
		folder := filepath.Join(dir, strings.Replace(filepath.Base(temporary), "new", "127.0.0.1", 1))
		require.NoError(t, os.Rename(temporary, folder))
		files = append(files, filepath.Join(folder, "clusternode.conf"))
	}
	clusterFiles, err := filepath.Glob(filepath.Join(dir, "*", "data", "nodes.conf")) // none before the first start
	require.NoError(t, err)
	movePort := func(port string) string { return port[:1] + cmp.Or(moved[port[1:]], port[1:]) }
	for _, file := range append(files, clusterFiles...) {
		writeFile(t, file, nodeAddress.ReplaceAllStringFunc(readFile(t, file), func(address string) string {
			return portInAddress.ReplaceAllStringFunc(address, movePort)
		}))
	}
	return next
}

// renewAuthority makes the recorded CA valid today. It keeps its key and its name.
func renewAuthority(t *testing.T, dir string) {
	file := filepath.Join(dir, "ca.crt")
	pair, err := tls.LoadX509KeyPair(file, filepath.Join(dir, "ca.key"))
	require.NoError(t, err)
	ca := pair.Leaf
	ca.NotBefore, ca.NotAfter = time.Now().AddDate(0, 0, -2), time.Now().AddDate(20, 0, 0)
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, ca.PublicKey, pair.PrivateKey)
	require.NoError(t, err)
	for _, path := range append(glob(t, dir, "*/ca.crt"), file) {
		writeFile(t, path, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	}
}

// startInit starts the nodes of the profile in dir, and waits until all are in sync.
func startInit(t *testing.T, bin testserver.Binary, dir string) *initCluster {
	access, err := profile.Read(filepath.Join(dir, "profile"))
	require.NoError(t, err)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM([]byte(readFile(t, access.CACert))))
	c := &initCluster{t: t, dir: dir, profile: access}
	for _, address := range access.Nodes {
		port, err := strconv.Atoi(strings.TrimPrefix(address, "127.0.0.1:"))
		require.NoError(t, err)
		c.nodes = append(c.nodes, testserver.Start(t, bin, testserver.Options{
			// The shell drops the arguments after the file, so that the file alone configures the node.
			Inside: []string{"sh", "-c", `exec "$0" "$1"`},
			Verb:   filepath.Join(dir, fmt.Sprint("127.0.0.1-", port), "clusternode.conf"),
			Port:   port,
			TLS:    &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"},
		}))
	}
	for _, s := range c.nodes {
		conn := c.login(s, "default", access.Password)
		poll.Until(t, func() bool {
			text := conn.do("INFO").Str
			return strings.Contains(text, "in_sync_member:1") && !strings.Contains(text, "master_link_status:down")
		}, s.Addr+" to be in sync")
		poll.Equal(t, "join", func() string { return conn.config("cluster-autopilot") }, "the cluster to form")
	}
	return c
}

func (c client) config(name string) string { return c.do("CONFIG", "GET", name).Elems[1].Str }

func (c *initCluster) login(s *testserver.Server, user, password string) client {
	conn := dial(c.t, s)
	poll.Equal(c.t, "OK", func() string { // a shared user is known only when the node has the shared state
		v, err := conn.conn.Do("AUTH", user, password)
		require.NoError(c.t, err)
		return v.Str
	}, "the login of "+user)
	return conn
}

// proxy logs in on the proxy port of the first node, and waits until the shard accepts writes.
func (c *initCluster) proxy(user, password string) client {
	port := *c.nodes[0]
	port.Addr = "127.0.0.1:" + c.login(c.nodes[0], "default", c.profile.Password).config("proxy-tls-port")
	conn := c.login(&port, user, password)
	poll.Equal(c.t, "0", func() string {
		v, err := conn.conn.Do("DEL", "missing")
		require.NoError(c.t, err)
		return v.Str
	}, "a write")
	return conn
}

// state lists the ID and some directives of each node, and the keys that the shared user and the tenant see.
func (c *initCluster) state() (text string) {
	for _, s := range c.nodes {
		conn := c.login(s, "default", c.profile.Password)
		text += conn.do("CLUSTER", "MYID").Str
		for _, name := range []string{"availability-zone", "cluster-durability", "appendonly", "cluster-secret"} {
			text += " " + conn.config(name)
		}
		text += "\n"
	}
	for _, user := range []string{"app", "jobs"} {
		text += user + " " + render(c.proxy(user, initPassword).do("GET", "owner")) + "\n"
	}
	return text
}

// loadInit renews the certificates in a directory of `clusternode init`, and restarts its cluster. Then it uses the
// profile, and writes the folder of a further node from the template.
func loadInit(t *testing.T, bin testserver.Binary, dir, want string) {
	next := assignInitPorts(t, dir)
	renewAuthority(t, dir)
	runTool(t, bin, "init", "--out", dir, "--renew")
	c := startInit(t, bin, dir)
	require.Equal(t, want, c.state())

	admin(t, bin, "call", "--profile", filepath.Join(dir, "profile"), "CONFIG", "SET", "slowlog-max-len", "78")
	for _, s := range c.nodes {
		require.Equal(t, "78", c.login(s, "default", c.profile.Password).config("slowlog-max-len"))
	}
	runTool(t, bin, "init", "--out", dir, fmt.Sprint("127.0.0.1:", next))
	added := readFile(t, filepath.Join(dir, fmt.Sprint("127.0.0.1-", next), "clusternode.conf"))
	for line := range strings.Lines(readFile(t, filepath.Join(dir, "template.conf"))) {
		if !strings.HasPrefix(line, "#") {
			require.Contains(t, added, line)
		}
	}
	require.Contains(t, added, "requirepass "+c.profile.Password+"\n")
}

package setup

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/admin/profile"
	"clusternode/internal/testing/testrun"
)

func parseAll(t *testing.T, hosts string) (nodes []Node) {
	for host := range strings.FieldsSeq(hosts) {
		n, err := ParseNode(host)
		require.NoError(t, err)
		nodes = append(nodes, n)
	}
	return nodes
}

// silentNodes have loopback addresses that close every connection, because adding a node asks the others.
func silentNodes(t *testing.T, count int) (nodes []Node) {
	for len(nodes) < count {
		host := fmt.Sprint("127.0.0.", len(nodes)+1)
		l, err := net.Listen("tcp", host+":0")
		if err != nil {
			t.Skip("this system has only one loopback address")
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				c.Close()
			}
		}()
		if port := l.Addr().(*net.TCPAddr).Port; port <= 55535 {
			nodes = append(nodes, Node{Host: host, Port: port})
		}
	}
	return nodes
}

// snapshot returns the content of all files below dir, by their relative paths.
func snapshot(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var content []byte
			content, err = os.ReadFile(filepath.Join(dir, path))
			files[path] = string(content)
		}
		return err
	}))
	return files
}

func load(t *testing.T, path string) *config.Config {
	c := config.New()
	warnings, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	require.Empty(t, warnings)
	return c
}

func requireCertified(t *testing.T, r *Result, n Node, names ...string) {
	pair, err := tls.LoadX509KeyPair(r.Certificate(n), filepath.Join(r.Folder(n), nodeKeyFile))
	require.NoError(t, err)
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM([]byte(snapshot(t, r.Folder(n))[caCertFile])))
	for _, name := range append(names, n.Host, ClusterName) {
		for _, when := range []time.Duration{-time.Hour, 700 * day} {
			_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, CurrentTime: time.Now().Add(when)})
			require.NoError(t, err)
		}
	}
}

func TestWriteNewCluster(t *testing.T) {
	for _, hosts := range []string{"10.0.0.1 10.0.0.2 10.0.0.3:7000", "fd00::1 [fd00::2] [fd00::3]:7000", "A.test. b.test c"} {
		dir := filepath.Join(t.TempDir(), `it's "new" #1`)
		r, err := Write(t.Context(), Options{Dir: dir, Nodes: parseAll(t, hosts), Archive: "file:///my archive"})
		require.NoError(t, err)
		require.Len(t, r.Written, 3)
		access, err := profile.Read(r.Profile())
		require.NoError(t, err)
		for i, n := range r.Written {
			c := load(t, r.Conf(n))
			require.Equal(t, n.Addr(), access.Nodes[i])
			require.Equal(t, access.Nodes, strings.Fields(c.String("cluster-seeds")))
			require.Equal(t, filepath.Join(r.Folder(n), dataDir), c.String("dir"))
			for name, want := range map[string]string{
				"requirepass": access.Password, "masterauth": access.Password, "cluster-autopilot": "once", "port": "0",
				"cluster-durability": "sync", "cluster-shards": "1", "cluster-replicas": "2", "archive-url": "file:///my archive",
			} {
				require.Equal(t, want, c.String(name), name)
			}
			requireCertified(t, r, n)
		}
		files := snapshot(t, dir)
		for path, content := range files {
			info, err := os.Stat(filepath.Join(dir, path))
			require.NoError(t, err)
			if !strings.HasSuffix(path, ".crt") {
				require.Equal(t, private, info.Mode().Perm(), path)
			}
			require.Equal(t, path == caKeyFile, strings.Contains(content, files[caKeyFile]), path)
		}
	}
}

func TestSizeAndMemory(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range []struct {
		hosts string
		o     Options
		want  string // shards, replicas, maxmemory
	}{
		{"a b c d e f", Options{}, "3 1 60%"},
		{"a b c d e", Options{}, "2 1 60%"},
		{"a b c d e f", Options{Shards: new(2)}, "2 2 60%"},
		{"a b c d e f", Options{Replicas: new(2)}, "2 2 60%"},
		{"a b c", Options{Replicas: new(0), Cache: true}, "3 0 60%"},
		{"a a:6380 b c", Options{}, "2 1 30%"},
		{"127.0.0.1 127.0.0.2 127.0.0.3", Options{}, "1 2 20%"},
		{"a b c", Options{Directives: []string{"MAXMEMORY 1gb"}}, "1 2 1gb"},
		{"a b c", Options{Directives: []string{"cluster-durability async"}}, "1 2 60%"},
		{"a b c", Options{Directives: []string{"repl-diskless-load swapdb"}}, "1 2 35%"},
	} {
		c.o.Dir, c.o.Nodes = t.TempDir(), parseAll(t, c.hosts)
		r, err := Write(t.Context(), c.o)
		require.NoError(t, err)
		require.Empty(t, r.Warnings)
		require.Equal(t, c.want, r.Directive("cluster-shards")+" "+r.Directive("cluster-replicas")+" "+r.Directive("maxmemory"), c.hosts)
	}
}

func TestRefusalsWriteNothing(t *testing.T) {
	set := func(lines ...string) Options { return Options{Directives: lines} }
	for _, c := range []struct {
		hosts string
		o     Options
		want  string
	}{
		{"a b", Options{}, "at least 3 nodes"},
		{"a b A:6379", Options{}, "listed twice"},
		{"a a:7379 b", Options{}, "would both be 7379"},
		{"a b c:60000", Options{}, "at most 55535"},
		{"a b 10.0.0.1", Options{}, "one kind for all nodes"},
		{"a b localhost", Options{}, "loopback"},
		{"a b " + ClusterName, Options{}, "the name of the whole cluster"},
		{"a b c", Options{Shards: new(2)}, "need 4 nodes"},
		{"a b c", Options{Archive: "s3://key:hidden@bucket"}, "must not contain credentials"},
		{"a b c", set("maxmemroy 1gb"), "invalid directive maxmemroy"},
		{"a b c", set("hz 1\nport 1"), "one line"},
		{"a b c", set("primaryauth hidden"), "init generates the secrets"},
		{"a b c", set("dir"), "wrong number of arguments"},
		{"a b c", set("hz {config-dir}"), "invalid directive hz"},
		{"a b c", set("proxy-port 6380"), "use proxy-tls-port"},
		{"a a:6380 b", set("dir /data"), "the same dir"},
		{"a a:6380 b", set("metrics-port 9121"), "would both be 9121"},
	} {
		c.o.Dir, c.o.Nodes = filepath.Join(t.TempDir(), "out"), parseAll(t, c.hosts)
		_, err := Write(t.Context(), c.o)
		require.ErrorContains(t, err, c.want)
		require.NotContains(t, err.Error(), "hidden")
		require.NoDirExists(t, c.o.Dir)
	}

	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "b-6379"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "b-6379", nodeKeyFile), []byte("old"), private))
	_, err := Write(t.Context(), Options{Dir: dir, Nodes: parseAll(t, "a b c")})
	require.ErrorContains(t, err, "Restore those from a backup")
	require.Equal(t, map[string]string{"b-6379/node.key": "old"}, snapshot(t, dir))
}

func TestAddAndRenew(t *testing.T) {
	nodes := silentNodes(t, 4)
	o := Options{Dir: t.TempDir(), Nodes: nodes[:3], Names: []string{"lb.test"}, Cache: true, Compress: true}
	first, err := Write(t.Context(), o)
	require.NoError(t, err)
	before := snapshot(t, o.Dir)
	again, err := Write(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, again.Kept, 3)
	for want, other := range map[string]Options{
		"another value of archive-url": {Archive: "s3://bucket"}, "only for a new cluster": {Shards: new(2)}, "use --renew": {Names: []string{"x.test"}},
	} {
		other.Dir, other.Nodes = o.Dir, nodes
		_, err = Write(t.Context(), other)
		require.ErrorContains(t, err, want)
	}
	require.Equal(t, before, snapshot(t, o.Dir))

	added, err := Write(t.Context(), Options{Dir: o.Dir, Nodes: nodes[2:]})
	require.NoError(t, err)
	require.Equal(t, nodes[3:], added.Written)
	require.Regexp(t, "of its memory.*No member of the cluster answered.*has never run", strings.Join(added.Warnings, " "))
	old, c := load(t, first.Conf(nodes[0])), load(t, added.Conf(nodes[3]))
	require.Equal(t, "join", c.String("cluster-autopilot"))
	for _, name := range []string{"requirepass", "cluster-secret", "maxmemory-policy"} {
		require.Equal(t, old.String(name), c.String(name))
	}
	require.True(t, old.Bool("value-compression") && c.Bool("value-compression"))
	requireCertified(t, added, nodes[3], "lb.test")
	after := snapshot(t, o.Dir)
	before[profileFile] = strings.Replace(before[profileFile], nodes[2].Addr(), nodes[2].Addr()+" "+nodes[3].Addr(), 1)
	require.Subset(t, after, before)

	renewed, err := Renew(o.Dir, nil, []string{"new.test"})
	require.NoError(t, err)
	require.Equal(t, nodes, renewed.Written)
	changed := snapshot(t, o.Dir)
	maps.DeleteFunc(changed, func(path, content string) bool { return after[path] == content })
	require.Len(t, changed, len(nodes))
	for _, n := range nodes {
		require.Contains(t, changed, n.Name()+"/"+nodeCertFile)
		requireCertified(t, renewed, n, "lb.test", "new.test")
	}

	require.NoError(t, os.RemoveAll(first.Folder(nodes[1])))
	_, err = Renew(o.Dir, nil, nil)
	require.ErrorContains(t, err, "Copy it back")
	require.NoError(t, os.Remove(filepath.Join(o.Dir, caKeyFile)))
	_, err = Write(t.Context(), o)
	require.ErrorContains(t, err, "ca.key is missing")
}

func TestAddTakesARotatedSecretFromAStoppedNode(t *testing.T) {
	nodes := silentNodes(t, 4)
	r, err := Write(t.Context(), Options{Dir: t.TempDir(), Nodes: nodes[:3]})
	require.NoError(t, err)
	rotated := load(t, r.Conf(nodes[1]))
	require.NoError(t, rotated.Set([]config.Pair{{Name: "cluster-secret", Value: "rotated secret"}}, true))
	require.NoError(t, rotated.Rewrite())
	require.NoError(t, os.Chtimes(r.Conf(nodes[1]), time.Time{}, time.Now().Add(time.Hour)))
	r, err = Write(t.Context(), Options{Dir: r.dir, Nodes: nodes})
	require.NoError(t, err)
	require.Equal(t, "rotated secret", load(t, r.Conf(nodes[3])).String("cluster-secret"))
}

// FuzzParseNode: an accepted host is safe in a path and a configuration file, and survives the profile.
func FuzzParseNode(f *testing.F) {
	for _, seed := range []string{"a", "a.b:1", "::1", "[::ffff:1.2.3.4]:7", "10.0.0", "../x", "-a", "a b", "0.0.0.0", "a:0", "redis://u:p@h", "fe80::1%eth0", "K"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := ParseNode(text)
		if err != nil {
			return
		}
		require.Regexp(t, `^[a-z0-9_][a-z0-9_.-]*$`, n.Name())
		again, err := ParseNode(n.Addr())
		require.NoError(t, err)
		require.Equal(t, n, again)
	})
}

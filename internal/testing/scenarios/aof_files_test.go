//go:build oracle

package scenarios

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// startLogged starts a node that keeps an append only file, in a folder of its own or, if dir is not empty, in the one that
// another node has left. Unless the story says otherwise, every acknowledged write is in the file when the node is killed.
func startLogged(t *testing.T, bin testserver.Binary, dir string, args ...string) *node {
	t.Helper()
	args = append(append(append([]string{}, directives...), "--appendonly", "yes", "--appendfsync", "always"), args...)
	n := &node{t: t, Server: testserver.Start(t, bin, testserver.Options{Dir: dir, Args: args})}
	n.await("loading", "0")
	return n
}

// refuses starts a server that must not come up, and returns what it logged.
func refuses(t *testing.T, bin testserver.Binary, dir string, args ...string) string {
	t.Helper()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	logPath := filepath.Join(dir, "server.log")
	before, _ := os.ReadFile(logPath) // there is none before the first start
	args = append(append(append([]string{}, directives...), "--appendonly", "yes", "--appendfsync", "always"), args...)
	s, err := testserver.Launch(bin, testserver.Options{Dir: dir, Port: port, Args: args})
	if err == nil {
		s.Crash()
		t.Fatalf("%s started:\n%s", bin.Name, s.Log()[len(before):])
	}
	log, err := os.ReadFile(logPath)
	require.NoError(t, err)
	return string(log[len(before):])
}

// again ends a node as an operator does and starts it again in its folder.
func (n *node) again() {
	n.t.Helper()
	require.NoError(n.t, n.Stop(patience))
	require.NoError(n.t, n.Restart())
	n.await("loading", "0")
}

// killed is again with kill -9.
func (n *node) killed() {
	n.t.Helper()
	n.Crash()
	n.comesBack()
}

// comesBack starts a node that was killed. A fork that real servers write files with may outlive them for a moment, and has their
// port.
func (n *node) comesBack() {
	n.t.Helper()
	var err error
	n.untilQuietly("free port", func() bool {
		err = n.Restart()
		return err == nil || !strings.Contains(err.Error(), "Address already in use")
	})
	require.NoError(n.t, err)
	n.await("loading", "0")
}

// rewrites rewrites the append only file and waits for the good end.
func (n *node) rewrites() {
	n.t.Helper()
	n.do("BGREWRITEAOF")
	n.rewritten()
}

// rewritten waits for the good end of the rewrite that was asked for.
func (n *node) rewritten() {
	n.t.Helper()
	n.await("aof_rewrite_scheduled", "0")
	n.await("aof_rewrite_in_progress", "0")
	require.Equal(n.t, "ok", n.info("aof_last_bgrewrite_status"))
}

// aofPath is where a node keeps its append only file by default.
func aofPath(dir string, name ...string) string {
	return filepath.Join(append([]string{dir, "appendonlydir"}, name...)...)
}

const manifestName = "appendonly.aof.manifest"

// part is a line of the manifest.
type part struct {
	name string
	seq  int
	kind string // b for the base, i for what came after it
}

// parts reads of the manifest what is loaded, in its order. Files that may go are no parts.
func parts(t *testing.T, dir string) []part {
	t.Helper()
	text, err := os.ReadFile(aofPath(dir, manifestName))
	require.NoError(t, err)
	var out []part
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if words[0] == "#" || words[len(words)-1] == "h" {
			continue
		}
		require.GreaterOrEqual(t, len(words), 6, line)
		require.Equal(t, []string{"file", "seq", "type"}, []string{words[0], words[2], words[4]}, line)
		seq, err := strconv.Atoi(words[3])
		require.NoError(t, err, line)
		out = append(out, part{words[1], seq, words[5]})
	}
	return out
}

// lastPart is the path of the file that is written at present.
func lastPart(t *testing.T, dir string) string {
	t.Helper()
	all := parts(t, dir)
	last := all[len(all)-1]
	require.Equal(t, "i", last.kind)
	return aofPath(dir, last.name)
}

// basePart is the path of the base.
func basePart(t *testing.T, dir string) string {
	t.Helper()
	base := parts(t, dir)[0]
	require.Equal(t, "b", base.kind)
	return aofPath(dir, base.name)
}

// files is what a folder holds, by path, but for the log and lock files.
func files(t *testing.T, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == "server.log" || filepath.Ext(path) == ".lock" {
			return err
		}
		data, err := os.ReadFile(path)
		out[strings.TrimPrefix(path, dir+"/")] = string(data)
		return err
	}))
	return out
}

// changed names the files that are not what they were.
func changed(before, after map[string]string) []string {
	var names []string
	for name := range after {
		if _, ok := before[name]; !ok {
			names = append(names, name+" is new")
		}
	}
	for name, data := range before {
		if now, ok := after[name]; !ok || now != data {
			names = append(names, fmt.Sprintf("%s had %d bytes, has %d", name, len(data), len(now)))
		}
	}
	return names
}

// copyOf is a copy of a folder, without the log, for one more experiment with it.
func copyOf(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	for name, data := range files(t, dir) {
		path := filepath.Join(to, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(data), 0o644))
	}
	return to
}

package families

import (
	"bufio"
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/resp"
)

// No command line, however odd, makes a handler panic, reply nothing or break
// the framing of its reply. The recorded dialogues are the seeds.
func FuzzCommands(f *testing.F) {
	files, err := filepath.Glob("../*/testdata/dialogues/*.txt")
	require.NoError(f, err)
	for _, path := range files {
		for _, l := range commandtest.ReadDialogue(f, path) {
			if sign, line, ok := strings.Cut(l.Text, " "); ok && sign[0] == '>' {
				f.Add(line, 2+len(line)&1)
			}
		}
	}
	for _, server := range recentServers {
		for _, s := range commandtest.ReadEvents(f, recentPath(server)) {
			if s.Args != nil {
				_, line, _ := strings.Cut(s.Head, " ")
				f.Add(line, len(line))
			}
		}
	}
	n := commandtest.NewNode(f)
	n.Ctx.Env.Settings.MaxBulk.Store(1 << 20)
	f.Fuzz(func(t *testing.T, line string, proto int) {
		args, ok := resp.SplitWords([]byte(line), nil)
		if !ok || len(args) == 0 || tooMuch(args) {
			return
		}
		n.T, n.Ctx.C = t, &core.Client{ID: 1, Flags: core.ClientAuthenticated}
		empty(n)
		s, _ := n.Ctx.Env.Table.Resolve(args)
		if s == nil || s.Handler == nil || !n.Ctx.Bind(s, args, 0) {
			return
		}
		n.W.Proto = 2 + proto&1
		n.Do("MSET", "k", "v", "n", "12", "{k}x", "abcdefgh", "a", "", "b", "xyz")
		var words []string
		for _, a := range args {
			words = append(words, string(a))
		}
		raw := n.Raw(words...)
		if raw == "" {
			require.Equal(t, "client|reply", s.FullName(), "%q", words)
			return
		}
		r := bufio.NewReader(strings.NewReader(raw))
		for more := true; more; { // DEBUG PROTOCOL push is two replies
			_, err := resp.ReadValue(r, resp.DefaultReplyLimits)
			require.NoError(t, err, "%q: %q", words, raw)
			_, err = r.Peek(1)
			more = err == nil
		}
	})
}

// empty removes all keys; FLUSHALL would make the databases anew every time.
func empty(n *commandtest.Node) {
	for db := range n.KS.Databases() {
		if n.KS.DBSize(db) == 0 {
			continue
		}
		n.Ctx.C.DB = db
		for _, e := range n.Do("KEYS", "*").Elems {
			n.Do("DEL", e.Str)
		}
	}
	n.Ctx.C.DB = 0
}

// tooMuch leaves out what would sleep, or fill the memory as it was told to.
func tooMuch(args [][]byte) bool {
	name := string(bytes.ToLower(args[0]))
	return name == "debug" && len(args) > 2 && (core.EqualFold(args[1], "sleep") || len(args[2]) > 3 || len(args) > 4 && len(args[4]) > 4) || name == "config" || name == "cluster"
}

package audit

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/redislog"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/manage"
	"clusternode/resp"
)

// standalone has the real commands, whose handlers only send reply.
type standalone struct {
	Recorder
	env            core.Env
	client         core.Client
	peer, declared string
	reply          func(*resp.Writer)
	logger         *redislog.Logger
	out            bytes.Buffer
}

func newStandalone() *standalone {
	s := &standalone{client: core.Client{User: "ann"}, peer: "192.0.2.1:5000", reply: (*resp.Writer).OK}
	families := families.All()
	if core.NewTable(nil, families...).Original("ft.create") == nil {
		families = append(families, manage.Family.Specs)
	}
	s.env.Table = core.NewTable(nil, families...)
	for _, spec := range s.env.Table.Specs() {
		spec.Handler = func(x *core.Ctx) { s.reply(x.W) }
	}
	s.logger = redislog.New(redislog.Options{Level: redislog.Notice, Out: &s.out})
	s.Install(Options{
		Env: &s.env, Log: s.logger,
		Addresses:  func(*core.Ctx) (string, string) { return s.peer, s.declared },
		Restricted: func(*core.Ctx) *acl.User { return nil },
	})
	return s
}

func (s *standalone) run(line string) {
	args := bytes.Split([]byte(line), []byte(" "))
	spec := s.env.Table.Lookup(args[0])
	if spec != nil && len(spec.Subs) > 0 && len(args) > 1 {
		spec = spec.Sub(args[1])
	}
	if spec != nil && spec.ArityOK(len(args)) {
		spec.Handler(&core.Ctx{Env: &s.env, C: &s.client, W: new(resp.Writer), Spec: spec, Args: args})
	}
	for len(s.lines) > 0 {
		s.write(<-s.lines)
	}
}

// logged ends the window, and returns its lines without their prefixes.
func (s *standalone) logged() (lines []string) {
	stopped := make(chan struct{})
	close(stopped)
	s.Run(stopped)
	for line := range strings.Lines(s.out.String()) {
		_, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " * ")
		lines = append(lines, text)
	}
	s.out.Reset()
	return lines
}

func TestSecretsAreLeftOut(t *testing.T) {
	s := newStandalone()
	for line, want := range map[string]string{
		"flushdb async": "FLUSHDB async in database 0",
		"acl setuser bob on >pw <old #abc !def ~a:* +get": "ACL SETUSER bob on >(redacted) <(redacted) #(redacted) !(redacted) ~a:* +get",
		"acl setuser >pw": "ACL SETUSER >(redacted)",
		"config set hz 20 Requirepass pw primaryauth pw":     "CONFIG SET hz 20 Requirepass (redacted) primaryauth (redacted)",
		"config set cluster-secret pw tls-key-file-pass pw":  "CONFIG SET cluster-secret (redacted) tls-key-file-pass (redacted)",
		"config set proc-title-template https://u:p/w@h/a?k": `CONFIG SET proc-title-template https://(redacted)@h/a?(redacted)`,
		"config set proc-title-template https://u:p?w@h":     `CONFIG SET proc-title-template https://(redacted)`,
		"cluster config set maxmemory 1gb":                   "CLUSTER CONFIG set maxmemory 1gb",
		"cluster shared restore payload":                     "CLUSTER SHARED restore",
		"cluster tenant add a sharded password pw hash 00":   "CLUSTER TENANT add a sharded password (redacted) hash (redacted)",
		"cluster tenant add a password sharded maxmemory 1":  "CLUSTER TENANT add a password (redacted) maxmemory 1",
		"cluster tenant rotate a password pw":                "CLUSTER TENANT rotate a",
		"cluster tenant setfunctions a code":                 "CLUSTER TENANT setfunctions a",
		"function restore payload":                           "FUNCTION RESTORE",
		"ft.dictadd names alice":                             "FT.DICTADD names in database 0",
		"ft.dropindex a\r\n\x1b\xff dd":                      `FT.DROPINDEX "a\r\n\x1b\xff" dd in database 0`,
	} {
		s.run(line)
		require.Equal(t, []string{"User ann ran " + want + ", sent by 192.0.2.1:5000"}, s.logged())
	}
	s.reply = func(w *resp.Writer) { w.BulkString("lib") }
	s.run("function load code")
	require.Contains(t, s.logged()[0], "ran FUNCTION LOAD for the library lib,")

	s.logger.HideUserData(true)
	s.run("acl deluser bob")
	require.NotRegexp(t, "ann|bob", s.logged()[0])
}

func TestOnlyEffectiveActionsOfClientsAreRecorded(t *testing.T) {
	s := newStandalone()
	for _, line := range []string{"set a b", "cluster tenant list", "cluster config get *", "cluster voters", "cluster autopilot scale shards 4 dryrun"} {
		s.run(line)
	}
	for _, flag := range []core.ClientFlags{core.ClientPrimary, core.ClientImports} {
		s.client.Flags = flag
		s.run("flushall")
	}
	s.client.Flags = 0
	s.reply = func(w *resp.Writer) { w.Error("ERR Unknown option 'may still take effect'") }
	s.run("config set a b")
	s.reply = func(w *resp.Writer) { w.Int(0) }
	s.run("acl deluser nobody")
	require.Empty(t, s.logged())

	s.reply = func(w *resp.Writer) { w.Error("ERR The change may still take effect: timed out") }
	s.run("acl deluser bob")
	require.Contains(t, s.logged()[0], "may have taken effect")
}

func TestDeclaredAddressDoesNotHideThePeer(t *testing.T) {
	s := newStandalone()
	for declared, want := range map[string]string{
		"192.0.2.9:1":        "192.0.2.9:1 through the proxy at 192.0.2.1:5000",
		s.peer:               "192.0.2.1:5000",
		"1. User bob ran it": "192.0.2.1:5000",
	} {
		s.declared = declared
		s.run("flushall")
		require.Equal(t, []string{"User ann ran FLUSHALL, sent by " + want}, s.logged())
	}
}

func TestFloodsAreCounted(t *testing.T) {
	s := newStandalone()
	for i := range 1000 {
		s.peer = "192.0.2.1:" + strconv.Itoa(i)
		s.run("flushall")
		s.run("ft.dropindex " + strconv.Itoa(i))
	}
	s.run("flushdb")
	lines := s.logged()
	require.Len(t, lines, maxSeparate+maxLines+3)
	require.Subset(t, lines, []string{
		"User ann ran FLUSHDB in database 0, sent by 192.0.2.1:999",
		"User ann made 990 more changes of the kind 'flush' in the last minute, the last one from 192.0.2.1:999",
		"User ann made 900 more changes of the kind 'index' in the last minute, the last one from 192.0.2.1:999",
	})
	s.run("flushall")
	require.Len(t, s.logged(), 1, "a new window")
}

func TestRulesCoverTheTable(t *testing.T) {
	table := newStandalone().env.Table
	for name := range rules {
		name, _, _ = strings.Cut(name, " ")
		require.NotNil(t, table.Original(name), name)
	}
	for _, spec := range table.Specs() {
		writesWithoutKeys := spec.Is(core.Write) && spec.Keys == nil && spec.FindKeys == nil
		if writesWithoutKeys || catalog.IsEdit(spec.FullName()) {
			require.True(t, hasRules(spec) || slices.Contains([]string{"cluster|syncslots"}, spec.FullName()), spec.FullName())
		}
	}
}

func FuzzLinesAreBoundedText(f *testing.F) {
	f.Add("cluster tenant add \xff sharded")
	f.Add("cluster events restore 1 failed 2 ://@?")
	f.Add("ft.create " + strings.Repeat("\x00é", 500) + strings.Repeat(" x", 500))
	s := newStandalone()
	f.Fuzz(func(t *testing.T, line string) {
		s.run(line)
		lines := s.logged()
		require.LessOrEqual(t, len(lines), 1)
		for _, text := range lines {
			require.Less(t, len(text), 1024)
			require.False(t, strings.ContainsFunc(text, unicode.IsControl), text)
		}
	})
}

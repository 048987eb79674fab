//go:build oracle

package families

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// Where the oracles' metadata is not that of 7.2, by version and full name.
// Each must still differ, so that the list stays true.
var infoDifferences = map[string]string{
	"7 client|setname":               "tips came with 7.2",
	"7 acl|deluser":                  "tips came with 7.2",
	"7 cluster|replicate":            "options of Valkey",
	"8 cluster|replicate":            "options of Valkey",
	"7 client|capa":                  "in Valkey",
	"8 client|capa":                  "in Valkey",
	"7 script|show":                  "in Valkey",
	"8 script|show":                  "in Valkey",
	"7 commandlog":                   "in Valkey",
	"8 commandlog":                   "in Valkey",
	"7 commandlog|get":               "in Valkey",
	"8 commandlog|get":               "in Valkey",
	"7 commandlog|len":               "in Valkey",
	"8 commandlog|len":               "in Valkey",
	"7 commandlog|reset":             "in Valkey",
	"8 commandlog|reset":             "in Valkey",
	"7 commandlog|help":              "in Valkey",
	"8 commandlog|help":              "in Valkey",
	"7 hotkeys":                      "new in 8.6",
	"8 hotkeys":                      "new in 8.6",
	"7 hotkeys|start":                "new in 8.6",
	"8 hotkeys|start":                "new in 8.6",
	"7 hotkeys|stop":                 "new in 8.6",
	"8 hotkeys|stop":                 "new in 8.6",
	"7 hotkeys|get":                  "new in 8.6",
	"8 hotkeys|get":                  "new in 8.6",
	"7 hotkeys|reset":                "new in 8.6",
	"8 hotkeys|reset":                "new in 8.6",
	"7 hotkeys|help":                 "new in 8.6",
	"8 hotkeys|help":                 "new in 8.6",
	"7 acl|save":                     "tips came with 7.2",
	"7 acl|setuser":                  "tips came with 7.2",
	"7 client|setinfo":               "new in 7.2",
	"7 client|no-touch":              "new in 7.2",
	"7 client|import-source":         "new in Valkey 8.1",
	"7 client|import-watch":          "only in clusternode",
	"8 client|import-watch":          "only in clusternode",
	"8 client|import-source":         "new in Valkey 8.1",
	"7 cluster|myshardid":            "new in 7.2",
	"7 command|getkeys":              "arity -4 was wrong",
	"7 command|getkeysandflags":      "arity -4 was wrong",
	"7 msetnx":                       "no policy tips later: it is no command to split",
	"7 config|rewrite":               "tips came later",
	"7 config|resetstat":             "tips came later",
	"7 cluster|shards":               "allowed while loading later",
	"7 cluster|slots":                "allowed while loading later",
	"7 randomkey":                    "response policy came with 7.2",
	"7 scan":                         "response policy came with 7.2",
	"7 sinterstore":                  "its target was marked RW",
	"8 xread":                        "its key spec is called incomplete later",
	"8 xreadgroup":                   "its key spec is called incomplete later",
	"8 georadius":                    "its STORE keys are marked incomplete later",
	"8 georadiusbymember":            "its STORE keys are marked incomplete later",
	"7 zrank":                        "WITHSCORE came with 7.2",
	"7 zrevrank":                     "WITHSCORE came with 7.2",
	"7 blpop":                        "scripts may call it later",
	"7 brpop":                        "scripts may call it later",
	"7 blmove":                       "scripts may call it later",
	"7 brpoplpush":                   "scripts may call it later",
	"7 bzpopmin":                     "scripts may call it later",
	"7 bzpopmax":                     "scripts may call it later",
	"7 latency|reset":                "its reply is a number to add up",
	"7 delex":                        "new in 8.4",
	"8 delex":                        "new in 8.4",
	"7 digest":                       "new in 8.4",
	"8 digest":                       "new in 8.4",
	"7 msetex":                       "new in 8.4",
	"8 msetex":                       "new in 8.4",
	"7 increx":                       "new in 8.8",
	"8 increx":                       "new in 8.8",
	"7 delifeq":                      "new in Valkey 9.0",
	"8 delifeq":                      "new in Valkey 9.0",
	"7 hexpire":                      "new in 7.4 or 8.0",
	"7 hpexpire":                     "new in 7.4 or 8.0",
	"7 hexpireat":                    "new in 7.4 or 8.0",
	"7 hpexpireat":                   "new in 7.4 or 8.0",
	"7 httl":                         "new in 7.4 or 8.0",
	"7 hpttl":                        "new in 7.4 or 8.0",
	"7 hexpiretime":                  "new in 7.4 or 8.0",
	"7 hpexpiretime":                 "new in 7.4 or 8.0",
	"7 hpersist":                     "new in 7.4 or 8.0",
	"7 hgetex":                       "new in 7.4 or 8.0",
	"7 hsetex":                       "new in 7.4 or 8.0",
	"7 hgetdel":                      "new in 7.4 or 8.0",
	"7 cluster|slot-stats":           "new in 8.2, and in Valkey 8.0",
	"8 cluster|slot-stats":           "new in 8.2, and in Valkey 8.0",
	"7 cluster|events":               "only in clusternode",
	"8 cluster|events":               "only in clusternode",
	"7 cluster|keysample":            "only in clusternode",
	"8 cluster|keysample":            "only in clusternode",
	"7 cluster|config":               "only in clusternode",
	"8 cluster|config":               "only in clusternode",
	"7 cluster|shared":               "only in clusternode",
	"8 cluster|shared":               "only in clusternode",
	"7 cluster|acceptloss":           "only in clusternode",
	"8 cluster|acceptloss":           "only in clusternode",
	"7 cluster|probe":                "only in clusternode",
	"8 cluster|probe":                "only in clusternode",
	"7 cluster|acceptrollback":       "only in clusternode",
	"8 cluster|acceptrollback":       "only in clusternode",
	"7 cluster|dismiss":              "only in clusternode",
	"8 cluster|dismiss":              "only in clusternode",
	"7 cluster|autopilot":            "only in clusternode",
	"8 cluster|autopilot":            "only in clusternode",
	"7 cluster|tenant":               "only in clusternode",
	"8 cluster|tenant":               "only in clusternode",
	"7 cluster|region":               "only in clusternode",
	"8 cluster|region":               "only in clusternode",
	"7 cluster|voters":               "only in clusternode",
	"8 cluster|voters":               "only in clusternode",
	"7 cluster|migrateslots":         "new in Valkey 9.0",
	"8 cluster|migrateslots":         "new in Valkey 9.0",
	"7 cluster|getslotmigrations":    "new in Valkey 9.0",
	"8 cluster|getslotmigrations":    "new in Valkey 9.0",
	"7 cluster|cancelslotmigrations": "new in Valkey 9.0",
	"8 cluster|cancelslotmigrations": "new in Valkey 9.0",
	"7 cluster|flushslot":            "new in Valkey 9.0",
	"8 cluster|flushslot":            "new in Valkey 9.0",
	"7 clusterscan":                  "new in Valkey 9.1",
	"8 clusterscan":                  "new in Valkey 9.1",
	"7 cluster|migration":            "new in 8.4",
	"8 cluster|migration":            "new in 8.4",
	"7 trimslots":                    "new in 8.4",
	"8 trimslots":                    "new in 8.4",
	"7 cluster|syncslots":            "new in Valkey 9.0",
	"8 cluster|syncslots":            "new in Valkey 9.0",
	"7 xackdel":                      "new in 8.2",
	"8 xackdel":                      "new in 8.2",
	"7 xdelex":                       "new in 8.2",
	"8 xdelex":                       "new in 8.2",
	"7 xcfgset":                      "new in 8.6",
	"8 xcfgset":                      "new in 8.6",
	"7 xidmprecord":                  "new in 8.6",
	"8 xidmprecord":                  "new in 8.6",
	"7 xnack":                        "new in 8.8",
	"8 xnack":                        "new in 8.8",
	"7 wait":                         "scripts may call it later",
	"7 waitaof":                      "new in 7.2",
}

var docDifferences = map[string]string{
	"8 set":            "options of 8.8",
	"8 bitop":          "options of 8.8",
	"8 zunion":         "options of 8.8",
	"8 zinter":         "options of 8.8",
	"8 zunionstore":    "options of 8.8",
	"8 zinterstore":    "options of 8.8",
	"8 bitcount":       "options of Valkey",
	"8 hsetex":         "options of Valkey",
	"8 zscan":          "options of Valkey",
	"8 geosearch":      "options of Valkey",
	"8 geosearchstore": "options of Valkey",
	"8 xread":          "its complexity got lost",
	"8 client|kill":    "options of Valkey",
	"8 client|list":    "options of Valkey",
	"8 bgsave":         "options of Valkey",
	"8 shutdown":       "options of Valkey",
	"8 slowlog|get":    "WITHUSER is only in clusternode",

	"8 xadd":         "options of 8.8",
	"8 xtrim":        "options of 8.8",
	"8 xreadgroup":   "options of 8.8",
	"8 xinfo|stream": "history of 8.8",

	"8 cluster|replicate": "options of Valkey",
	"8 cluster|setslot":   "options of Valkey",
}

func AskNode(n *commandtest.Node, t *testing.T, conn *testserver.Conn, args ...string) (ours, theirs resp.Value) {
	v, err := conn.Do(args...)
	require.NoError(t, err)
	return n.Do(args...), commandtest.FromWire(v)
}

// blankKeyNotes removes the wording of the notes from a command's key specs.
func blankKeyNotes(info resp.Value) {
	for _, spec := range info.Elems[8].Elems {
		if spec.Elems[0].Str == "notes" {
			spec.Elems[1].Str = ""
		}
	}
}

func TestMetadataAgainstOracles(t *testing.T) {
	n := commandtest.NewNode(t)
	for mark, server := range commandtest.Oracles(t) {
		conn, err := testserver.Dial(server.Addr)
		require.NoError(t, err)
		defer conn.Close()
		for _, s := range n.Ctx.Env.Table.Specs() {
			name := s.FullName()
			ours, theirs := AskNode(n, t, conn, "COMMAND", "INFO", name)
			if s.Cats&core.CatScripting != 0 && !theirs.Elems[0].Null {
				blankKeyNotes(ours.Elems[0])
				blankKeyNotes(theirs.Elems[0])
			}
			same := theirs.Elems[0].Null
			if !same {
				for i := range 9 { // the tenth are the subcommands
					same = ours.Elems[0].Elems[i].String() == theirs.Elems[0].Elems[i].String()
					if !same && infoDifferences[mark+" "+name] == "" {
						t.Errorf("%s of %s.0, element %d\nours   %s\ntheirs %s", name, mark, i, ours.Elems[0].Elems[i], theirs.Elems[0].Elems[i])
					}
					if !same {
						break
					}
				}
			} else {
				same = false
				if infoDifferences[mark+" "+name] == "" {
					t.Errorf("%s is not a command of %s.0", name, mark)
				}
			}
			if same && infoDifferences[mark+" "+name] != "" {
				t.Errorf("%s does not differ from %s.0", name, mark)
			}
		}
	}
}

func TestDocsAgainstOracle(t *testing.T) {
	n := commandtest.NewNode(t)
	bin, err := testserver.Oracle("redis8")
	require.NoError(t, err)
	conn, err := testserver.Dial(testserver.Start(t, bin, testserver.Options{}).Addr)
	require.NoError(t, err)
	defer conn.Close()
	for _, s := range n.Ctx.Env.Table.Specs() {
		name := s.FullName()
		ours, theirs := AskNode(n, t, conn, "COMMAND", "DOCS", name)
		if len(theirs.Elems) == 0 { // TestMetadataAgainstOracles says why
			continue
		}
		if !commandtest.DocsEqual(t, name, ours.Elems[1], theirs.Elems[1], docDifferences["8 "+name] == "") == (docDifferences["8 "+name] == "") {
			t.Errorf("%s: docDifferences is not true", name)
		}
	}
}

//go:build oracle

package difftest

import (
	"slices"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// commandFields are the parts of COMMAND INFO's reply for one command, in order; subcommands follow.
var commandFields = []string{"name", "arity", "flags", "first key", "last key", "step", "categories", "tips", "key specifications"}

// tableDiffers holds what no oracle has: 7.2 between 7.0 and 8.0, or ours on purpose. Command and field.
var tableDiffers = map[string]string{
	"delex":                         "since 8.4",
	"digest":                        "since 8.4",
	"msetex":                        "since 8.4",
	"increx":                        "since 8.8",
	"delifeq":                       "in Valkey since 9.0",
	"vloadchunk":                    "only in clusternode",
	"vsetattr flags":                "refused above maxmemory",
	"client|no-touch":               "since 7.2",
	"client|capa":                   "in Valkey",
	"script|show":                   "in Valkey",
	"commandlog":                    "in Valkey",
	"commandlog|get":                "in Valkey",
	"commandlog|len":                "in Valkey",
	"commandlog|reset":              "in Valkey",
	"commandlog|help":               "in Valkey",
	"hotkeys":                       "new in 8.6",
	"hotkeys|start":                 "new in 8.6",
	"hotkeys|stop":                  "new in 8.6",
	"hotkeys|get":                   "new in 8.6",
	"hotkeys|reset":                 "new in 8.6",
	"hotkeys|help":                  "new in 8.6",
	"client|import-watch":           "only in clusternode",
	"client|import-source":          "in Valkey since 8.1",
	"client|setinfo":                "since 7.2",
	"xackdel":                       "since 8.2",
	"xdelex":                        "since 8.2",
	"xcfgset":                       "since 8.6",
	"xidmprecord":                   "since 8.6",
	"xnack":                         "since 8.8",
	"cluster|myshardid":             "since 7.2",
	"cluster|slot-stats":            "in Valkey, and in Redis since 8.2",
	"cluster|config":                "only in clusternode",
	"cluster|shared":                "only in clusternode",
	"cluster|acceptloss":            "only in clusternode",
	"cluster|probe":                 "only in clusternode",
	"cluster|acceptrollback":        "only in clusternode",
	"cluster|dismiss":               "only in clusternode",
	"cluster|autopilot":             "only in clusternode",
	"cluster|tenant":                "only in clusternode",
	"cluster|region":                "only in clusternode",
	"cluster|voters":                "only in clusternode",
	"cluster|keysample":             "only in clusternode",
	"cluster|events":                "only in clusternode",
	"cluster|migrateslots":          "in Valkey since 9.0",
	"cluster|getslotmigrations":     "in Valkey since 9.0",
	"cluster|cancelslotmigrations":  "in Valkey since 9.0",
	"cluster|flushslot":             "in Valkey since 9.0",
	"clusterscan":                   "in Valkey since 9.1",
	"cluster|migration":             "in Redis since 8.4",
	"trimslots":                     "in Redis since 8.4",
	"cluster|syncslots":             "in Valkey since 9.0",
	"client|setname tips":           "7.2 gained tips",
	"config|rewrite tips":           "7.2 gained tips",
	"config|resetstat tips":         "7.2 gained tips",
	"scan tips":                     "7.2 gained tips",
	"randomkey tips":                "7.2 gained tips",
	"msetnx tips":                   "7.2 lost tips",
	"command|getkeys arity":         "7.2 takes a command without arguments",
	"command|getkeysandflags arity": "the same",
	"cluster|replicate arity":       "Valkey 9 has NO ONE",
	"cluster|slots flags":           "7.2 allows them while loading",
	"cluster|shards flags":          "the same",

	"eval key specifications":     "our own notes; package families compares the rest",
	"eval_ro key specifications":  "the same",
	"fcall key specifications":    "the same",
	"fcall_ro key specifications": "the same",
}

// TestCommandTable compares what COMMAND INFO says of each of our commands and subcommands. A field must be as in one of the
// oracles: metadata moved between 7.0 and 8.0, and 7.2 lies between them.
func TestCommandTable(t *testing.T) {
	ours, err := testserver.Ours()
	require.NoError(t, err)
	mine := commandTable(t, ours)
	require.Greater(t, len(mine), 50)
	var theirs []map[string]testserver.Value
	for _, name := range OraclesWanted() {
		if name == "valkey" { // has flags of its own
			continue
		}
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		theirs = append(theirs, commandTable(t, bin))
	}
	newest := redis88Table(t)
	for name, v := range mine {
		var known []testserver.Value
		for _, table := range theirs {
			if o, ok := table[name]; ok {
				known = append(known, o)
			}
		}
		_, differs := tableDiffers[name]
		if o, ok := newest[name]; ok && !differs && (len(known) == 0 || slices.ContainsFunc(o.Elems[2].Elems, isModuleFlag)) {
			known = []testserver.Value{asBuiltIn(o, v)} // arrays and vector sets
		}
		if len(known) == 0 {
			if !differs && !strings.Contains(name, ".") { // the oracles have neither JSON nor Bloom filters
				t.Errorf("%s: no oracle has it", name)
			}
			continue
		}
		compareFields(t, name, v, known)
	}
}

func isModuleFlag(flag testserver.Value) bool { return flag.Str == "module" }

// asBuiltIn removes the intended differences from a command that Redis has in a module: the flag, and the
// categories and key specifications that docs/develop/data-types.md describes.
func asBuiltIn(theirs, ours testserver.Value) testserver.Value {
	if flags := &theirs.Elems[2].Elems; slices.ContainsFunc(*flags, isModuleFlag) {
		*flags = slices.DeleteFunc(*flags, isModuleFlag)
		theirs.Elems[6], theirs.Elems[8] = ours.Elems[6], ours.Elems[8]
	}
	return theirs
}

func redis88Table(t *testing.T) map[string]testserver.Value {
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	return commandTable(t, bin)
}

func TestEveryCommandOfRedis88Exists(t *testing.T) {
	ours, err := testserver.Ours()
	require.NoError(t, err)
	mine, theirs := commandTable(t, ours), redis88Table(t)
	require.Len(t, theirs, 432)
	var missing []string
	for name := range theirs {
		if _, ok := mine[name]; !ok {
			missing = append(missing, name)
		}
	}
	require.Empty(t, missing)
}

func compareFields(t *testing.T, name string, v testserver.Value, known []testserver.Value) {
	require.GreaterOrEqual(t, len(v.Elems), len(commandFields), name)
	for i, field := range commandFields {
		if _, ok := tableDiffers[name+" "+field]; ok {
			continue
		}
		got := sorted(v.Elems[i], true).String()
		var want []string
		for _, o := range known {
			want = append(want, sorted(o.Elems[i], true).String())
		}
		if !slices.Contains(want, got) {
			t.Errorf("%s, %s: %s, want %s", name, field, got, strings.Join(slices.Compact(want), " or "))
		}
	}
}

// commandTable is COMMAND's reply by name, subcommands as "name|sub".
func commandTable(t *testing.T, bin testserver.Binary) map[string]testserver.Value {
	s := testserver.Start(t, bin, testserver.Options{})
	c, err := testserver.Dial(s.Addr)
	require.NoError(t, err)
	defer c.Close()
	_, err = c.Do("HELLO", "3")
	require.NoError(t, err)
	v, err := c.Do("COMMAND")
	require.NoError(t, err)
	table := map[string]testserver.Value{}
	for _, cmd := range v.Elems {
		cmd.Elems[0].Str = strings.ToLower(cmd.Elems[0].Str) // Redis has those of vector sets in upper case
		table[cmd.Elems[0].Str] = cmd
		if len(cmd.Elems) > len(commandFields) {
			for _, sub := range cmd.Elems[len(commandFields)].Elems {
				table[sub.Elems[0].Str] = sub
			}
		}
	}
	return table
}

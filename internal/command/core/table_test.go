package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/testing/commandtest"
)

func TestTransactionListsAReadyKeyOnce(t *testing.T) {
	c := &core.Ctx{C: &core.Client{Flags: core.ClientInExec}}
	for range 2 {
		for range 1000 {
			core.MarkReady(c, &core.Key{Bytes: []byte("a")})
			core.MarkReady(c, &core.Key{Bytes: []byte("a"), DB: 1})
		}
		core.MarkReady(c, &core.Key{Bytes: []byte("b")})
		require.Equal(t, []core.ReadyKey{{Key: "a"}, {Key: "a", DB: 1}, {Key: "b"}}, c.Ready[core.FewReady:])
		c.Ready = c.Ready[:0]
	}
}

func TestEveryCommandIsDocumented(t *testing.T) {
	table := core.NewTable(nil, commandtest.Families()...)
	docs := core.DocByName()
	known := map[string]bool{}
	for _, s := range append(table.Specs(), families.NewSentinelTable(nil).Specs()...) {
		known[s.FullName()] = true
		d, ok := docs[s.FullName()]
		require.True(t, ok, s.FullName())
		require.NotEmpty(t, d.Summary, s.FullName())
		require.NotEmpty(t, d.Since, s.FullName())
	}
	for name, d := range docs {
		require.True(t, known[name], "documentation of %s, which does not exist", name)
		require.NotPanics(t, func() { core.ParseDocArgs(d.Args) }, name)
	}
}

func TestLegacyRange(t *testing.T) {
	for _, c := range []struct {
		keys              []core.KeySpec
		first, last, step int
		movable           bool
	}{
		{nil, 0, 0, 0, false},
		{[]core.KeySpec{core.One(1, core.KeyRO)}, 1, 1, 1, false},
		{[]core.KeySpec{core.Range(1, -1, 2, core.KeyOW)}, 1, -1, 2, false},
		{[]core.KeySpec{core.One(1, core.KeyRO), core.One(2, core.KeyOW)}, 1, 2, 1, false},
		{[]core.KeySpec{core.One(2, core.KeyOW), core.Range(3, -1, 1, core.KeyRO)}, 2, -1, 1, false},
		{[]core.KeySpec{core.One(1, core.KeyRO), core.One(3, core.KeyOW)}, 1, 1, 1, true},
		{[]core.KeySpec{core.One(1, core.KeyOW), core.Counted(2, core.KeyRO)}, 1, 1, 1, true},
		{[]core.KeySpec{core.Counted(1, core.KeyRO)}, 0, 0, 0, true},
		{[]core.KeySpec{core.One(1, core.KeyRO|core.KeyIncomplete)}, 1, 1, 1, true},
		{[]core.KeySpec{core.One(1, core.KeyRO), {Keyword: "STORE", From: 2, Flags: core.KeyOW}}, 1, 1, 1, true},
	} {
		s := core.Spec{Keys: c.keys}
		first, last, step, movable := core.LegacyRange(&s)
		require.Equal(t, []any{c.first, c.last, c.step, c.movable}, []any{first, last, step, movable}, "%+v", c.keys)
	}
}

// Lookup ignores the case of ASCII letters and nothing else, although it packs names into eight bytes.
func TestLookupAgreesWithAMap(t *testing.T) {
	table, want := core.NewTable(nil, commandtest.Families()...), map[string]*core.Spec{}
	for _, s := range table.Commands() {
		want[s.Name] = s
	}
	const long = "longer-than-sixteen-bytes-"
	for from, to := range map[string]string{"get": "\x00g", "set": "s\xe9t", "del": long + "1", "ttl": long + "2"} {
		require.NoError(t, table.Rename(from, to))
		want[to], want[from] = want[from], nil
	}
	for name := range want {
		variants := []string{"", name, name[1:], name[:len(name)-1], "\x00" + name, name + "\x00"}
		for i := range len(name) {
			for _, bit := range []byte{0x01, 0x20, 0x80} {
				other := []byte(name)
				other[i] ^= bit
				variants = append(variants, string(other))
				if i+8 < len(name) { // which packs to the same number
					other[i+8] ^= bit
					variants = append(variants, string(other))
				}
			}
		}
		for _, variant := range variants {
			lower := []byte(variant)
			for i, b := range lower {
				if 'A' <= b && b <= 'Z' {
					lower[i] += 'a' - 'A'
				}
			}
			require.True(t, want[string(lower)] == table.Lookup([]byte(variant)), "%q", variant)
		}
	}
}

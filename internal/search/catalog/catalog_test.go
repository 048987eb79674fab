package catalog

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func run(s *Set, db int, command []string) (*Set, error) {
	p, err := Edit{DB: db, Name: strings.ToLower(command[0]), Args: command[1:]}.Plan(s)
	if err == nil {
		err = s.CheckLimits(db, p.Changes)
	}
	if err != nil {
		return s, err
	}
	return s.Apply(Message(p.Changes))
}

func after(t testing.TB, s *Set, db int, commands string) *Set {
	for command := range strings.SplitSeq(commands, ";") {
		var err error
		s, err = run(s, db, strings.Fields(command))
		require.NoError(t, err, command)
	}
	return s
}

const sample = "FT.CREATE i SCHEMA t TEXT;FT.ALIASADD a i;FT.SYNUPDATE a g Y x"

// Files and shared states hold these bytes.
func TestStoredForm(t *testing.T) {
	const stored = "clusternode-search/1 " +
		"\x0b\x012\x05alias\x01a\x00" + "\x04\x011\x01i" +
		"\x0b\x012\x05index\x01i\x00" + "\x49\x011\x02ON\x04HASH\x06PREFIX\x011\x00\x08LANGUAGE\x07english\x05SCORE\x011\x06SCHEMA\x01t\x02AS\x01t\x04TEXT\x06WEIGHT\x011" +
		"\x0f\x012\x08synonyms\x01i\x01g" + "\x06\x011\x01x\x01y"
	require.Equal(t, stored, after(t, nil, 2, sample).Encode())
}

func TestOnlyNewOptionsNeedTheExtendedFormat(t *testing.T) {
	base := after(t, nil, 0, sample+";FT.CREATE j LANGUAGE german LANGUAGE_FIELD l SCHEMA t TEXT")
	require.False(t, base.state.UsesExtendedSearch())
	for command, undo := range map[string]string{
		"FT.CREATE x LANGUAGE Korean SCHEMA t TEXT":                "FT.DROPINDEX x",
		"FT.CREATE x SCHEMA s GEOSHAPE flat AS flat GEOSHAPE FLAT": "FT.DROPINDEX x",
		"FT.CREATE x LANGUAGE hindi SCHEMA t TEXT":                 "FT.DROPINDEX x",
		"FT.DICTADD i a b": "FT.DICTDEL i b a",
		"FT.ALTER i SCHEMA ADD p TEXT PHONETIC dm:fr": "FT.DROPINDEX i",
	} {
		s := after(t, base, 0, command)
		require.True(t, s.state.UsesExtendedSearch(), command)
		require.Empty(t, s.Invalid())
		require.False(t, after(t, s, 0, undo).state.UsesExtendedSearch(), undo)
	}
}

func TestSetsShareUnchangedIndexes(t *testing.T) {
	first := after(t, nil, 0, sample)
	x := first.Get(0, "i")
	both := after(t, first, 1, sample)
	require.Same(t, x, both.Resolve(0, "a"))
	changed := after(t, both, 0, "FT.SYNUPDATE i h x").Get(0, "i")
	require.Equal(t, x.Layout, changed.Layout)
	require.NotEqual(t, x.Version, changed.Version)
	require.Equal(t, map[string][]string{"x": {"g", "h"}, "y": {"g"}}, changed.Synonyms)
	require.Equal(t, first.Encode(), after(t, both, 1, "FT.DROPINDEX a").Encode())
}

func TestEntriesOfNewerReleasesAreKept(t *testing.T) {
	s, err := (*Set)(nil).With(sharedstate.Change{Kind: sharedstate.Search, Name: indexKey(0, "new").encode(), Value: joinWords("3", "x")})
	require.NoError(t, err)
	s, err = Decode(after(t, s, 0, sample).Encode())
	require.NoError(t, err)
	require.Len(t, s.Invalid(), 1)
	require.Len(t, s.All(), 1)
	require.Nil(t, after(t, s, 0, "FT.DROPINDEX new;FT.DROPINDEX i"))
}

func TestDictionaryIsASet(t *testing.T) {
	r, model := rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	s := after(t, nil, 0, sample)
	for range 300 {
		e, before := Edit{Name: []string{"ft.dictadd", "ft.dictdel"}[r.IntN(2)], Args: []string{"i"}}, len(model)
		for range 1 + r.IntN(3*fewWords) {
			word := strings.Repeat(strconv.Itoa(r.IntN(300)), 60)
			e.Args = append(e.Args, word)
			if model[word] = true; e.Name == "ft.dictdel" {
				delete(model, word)
			}
		}
		p, err := e.Plan(s)
		require.NoError(t, err)
		require.Equal(t, max(len(model)-before, before-len(model)), p.Words)
		s, err = s.Apply(Message(p.Changes))
		require.NoError(t, err)
		require.Equal(t, slices.Sorted(maps.Keys(model)), slices.Sorted(s.Dictionary(0, "i").Words()))
	}
	require.Len(t, after(t, s, 0, "FT.DROPINDEX i").Dictionary(0, "i").Sorted(), len(model), "it has the name of the index")
}

func TestLargeDictionary(t *testing.T) {
	testrun.Tier2(t)
	command := []string{"FT.DICTADD", "d"}
	for i := range 300_000 {
		command = append(command, "word"+strconv.Itoa(i))
	}
	_, err := run(nil, slots.FirstTenantDB, command)
	require.ErrorContains(t, err, "A tenant can have at most 2048 KiB of dictionaries")
	s, err := run(nil, 0, command)
	require.NoError(t, err)
	require.Less(t, len(Message(Diff(s, after(t, s, 0, "FT.DICTADD d more")))), 2*chunkSize)
}

func TestLimitOfTenant(t *testing.T) {
	var s *Set
	for i := range tenantLimit.indexes {
		s = after(t, s, slots.FirstTenantDB+i%2, fmt.Sprintf("FT.CREATE %d SCHEMA t TEXT", i))
	}
	_, err := run(s, slots.FirstTenantDB+2, strings.Fields("FT.CREATE more SCHEMA t TEXT"))
	require.ErrorContains(t, err, "A tenant can have at most 100 search indexes")
	after(t, s, slots.FirstTenantDB+slots.TenantDatabases, sample)
}

// FuzzEdits checks that Commands recreates whatever commands have made.
func FuzzEdits(f *testing.F) {
	f.Add(sample + ";FT.ALTER a SCHEMA ADD n NUMERIC;FT.CREATE a SCHEMA g GEO;FT.ALIASUPDATE b a;FT.ALIASDEL a;FT.DICTADD i w;FT.DROP i KEEPDOCS")
	f.Fuzz(func(t *testing.T, commands string) {
		var s, copied *Set
		for command := range strings.SplitSeq(commands, ";") {
			s, _ = run(s, 0, strings.Split(command, " "))
		}
		require.Empty(t, s.Invalid())
		for _, x := range s.All() {
			for _, command := range s.Commands(x) {
				copied, _ = run(copied, 0, command)
			}
		}
		for _, d := range s.Dictionaries() {
			s, _ = run(s, 0, append([]string{"FT.DICTDEL", d.Name}, d.Sorted()...))
		}
		require.Equal(t, s.Encode(), copied.Encode())
	})
}

func FuzzDecode(f *testing.F) {
	f.Add(after(f, nil, 0, sample).Encode())
	f.Fuzz(func(t *testing.T, message string) {
		s, _ := Decode(message)
		for _, x := range s.All() {
			s.Commands(x)
		}
		again, err := Decode(s.Encode())
		require.NoError(t, err)
		require.Empty(t, Diff(s, again))
	})
}

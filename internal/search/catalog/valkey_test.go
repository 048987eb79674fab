package catalog

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/valkey"
	"clusternode/internal/testing/valkeysearch"
	"clusternode/resp"
)

func valkeyRecord(schemas ...string) (r valkey.Record) {
	for _, s := range schemas {
		r.Add([]byte(valkeysearch.Section(s, 0)))
	}
	r.End()
	return r
}

func planned(t *testing.T, s *Set, e Edit) *Set {
	t.Helper()
	p, err := e.Plan(s)
	require.NoError(t, err)
	s, err = s.With(p.Changes...)
	require.NoError(t, err)
	return s
}

func valkeyCreate(args ...string) Edit { return Edit{Name: "ft.create", Args: args, Foreign: true} }

func infoEdit(reply []byte) (e Edit, isValkey bool) {
	v, _ := resp.ReadValue(bufio.NewReader(bytes.NewReader(reply)), resp.DefaultReplyLimits) // empty after an error
	return valkeyCreate(append([]string{"i"}, valkey.InfoArguments(v)...)...), valkey.IsInfo(v)
}

func TestValkeyDescriptionsAgree(t *testing.T) {
	want := planned(t, nil, Edit{Name: "ft.create", Args: strings.Fields("i " + valkeysearch.Equivalent)}).Encode()

	stored, skipped := ReadValkey(valkeyRecord(valkeysearch.Schema("i", 0)))
	require.Empty(t, skipped)
	require.Equal(t, want, stored.Encode(), "the AUX record")

	update := Edit{DB: 5, Name: "ft.internal_update", Args: valkeysearch.Update("i", valkeysearch.Schema("i", 0)), Foreign: true}
	require.Equal(t, want, planned(t, nil, update).Encode(), "FT.INTERNAL_UPDATE")
	require.Equal(t, want, planned(t, stored, update).Encode(), "a repeated FT.INTERNAL_UPDATE")

	require.Equal(t, want, planned(t, nil, valkeyCreate(strings.Fields("i "+valkeysearch.Create)...)).Encode(), "FT.CREATE")

	e, isValkey := infoEdit([]byte(valkeysearch.Reply(valkeysearch.Info)))
	require.True(t, isValkey)
	require.Equal(t, want, planned(t, nil, e).Encode(), "FT.INFO")
}

func TestValkeyInfoOfEachRelease(t *testing.T) {
	for _, c := range []struct{ attribute, rest, want string }{
		{"type TAG SEPARATOR | CASESENSITIVE size 0", "index_options [ ]", "SCHEMA f TAG SEPARATOR | CASESENSITIVE"},
		{"type TAG SEPARATOR , size 1", "", "SCHEMA f TAG"},
		{"type TAG SEPARATOR , CASESENSITIVE 0 size 1", "", "SCHEMA f TAG"},
		{"type NUMERIC size 3", "", "SCHEMA f NUMERIC"},
		{"user_indexed_memory 0 type TEXT WITH_SUFFIX_TRIE 0 NO_STEM 0", "stop_words [ ] with_offsets 0", "NOOFFSETS STOPWORDS 0 SCHEMA f TEXT"},
		{"user_indexed_memory 0 type TEXT", "stop_words [ a is the an and are as at be but by for if in into it no not of on or such " +
			"that their then there these they this to was will with ]", "SCHEMA f TEXT"},
		{"user_indexed_memory 0 type TEXT", "punctuation ,.", "ERR PUNCTUATION"},
		{"user_indexed_memory 0 type TEXT", "min_stem_size 6", "ERR MINSTEMSIZE"},
		{"user_indexed_memory 0 type TAG FUTURE 1 size 0", "", "ERR The type of the field \"FUTURE\""},
		{"type VECTOR index [ dimensions 2 distance_metric L2 data_type FLOAT32 algorithm [ name FLAT bits 4 ] ]", "", "ERR The vector algorithm"},
	} {
		e, isValkey := infoEdit([]byte(valkeysearch.Reply("[ index_definition [ key_type HASH prefixes [ '' ] default_score 1 score_field '' ] " +
			"attributes [ [ identifier f attribute f " + c.attribute + " ] ] " + c.rest + " ]")))
		require.True(t, isValkey, c.attribute)
		if strings.HasPrefix(c.want, "ERR") {
			_, err := e.Plan(nil)
			require.ErrorContains(t, err, c.want)
			continue
		}
		require.Equal(t, planned(t, nil, Edit{Name: "ft.create", Args: strings.Fields("i " + c.want)}).Encode(), planned(t, nil, e).Encode())
	}
}

func TestValkeyRecordNamesWhatItSkips(t *testing.T) {
	set, skipped := ReadValkey(valkeyRecord(
		valkeysearch.Schema("newer", 2)+valkeysearch.Number(15, 1),
		valkeysearch.Schema("stems", 0)+valkeysearch.Number(12, 6),
		valkeysearch.Schema("tenant", 1<<30),
		"\xff",
		valkeysearch.Schema("good", 3),
	))
	require.Len(t, set.All(), 1)
	require.NotNil(t, set.Get(3, "good"))
	require.Len(t, skipped, 4)
	for i, part := range []string{`"newer" of database 2 (an option`, `"stems" (MINSTEMSIZE`, "out of range", "of unknown name"} {
		require.Contains(t, skipped[i].String(), part)
	}
}

func TestValkeyUpdateDropsInItsOwnDatabase(t *testing.T) {
	set, _ := ReadValkey(valkeyRecord(valkeysearch.Schema("i", 0), valkeysearch.Schema("i", 3)))
	drop := Edit{Name: "ft.internal_update", Args: valkeysearch.Update("{3}i", ""), Foreign: true}
	set = planned(t, planned(t, set, drop), drop)
	require.Equal(t, []int{0}, set.Databases())
	drop.Foreign = false
	_, err := drop.Plan(set)
	require.ErrorContains(t, err, "only from a Valkey primary")
}

func FuzzValkeyDefinitions(f *testing.F) {
	f.Add([]byte(valkeyRecord(valkeysearch.Schema("i", 1))))
	f.Add([]byte(valkeysearch.Update("i", valkeysearch.Schema("i", 1))[1]))
	f.Add([]byte(valkeysearch.Reply(valkeysearch.Info)))
	f.Add([]byte("i " + valkeysearch.Create))
	f.Fuzz(func(t *testing.T, input []byte) {
		set, _ := ReadValkey(input)
		require.Empty(t, set.Invalid())
		fromInfo, _ := infoEdit(input)
		update := Edit{Name: "ft.internal_update", Args: []string{"i", string(input)}, Foreign: true}
		for _, e := range []Edit{fromInfo, update, valkeyCreate(strings.Fields(string(input))...)} {
			p, _ := e.Plan(nil) // without changes after an error
			set, err := (*Set)(nil).With(p.Changes...)
			require.NoError(t, err)
			require.Empty(t, set.Invalid())
		}
	})
}

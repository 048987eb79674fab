package source

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func changedBy(r *Record, command string) Changed {
	args := bytes.Fields([]byte(command))
	return r.source.ChangedBy(string(args[0]), args, []byte("k"))
}

func TestChangedHashFields(t *testing.T) {
	r := newRecord(t, "LANGUAGE_FIELD lang SCHEMA body TEXT state TAG likes NUMERIC title TAG title AS words TEXT")
	for command, want := range map[string]Changed{
		"hincrby k likes 1": 4, "hset k state new likes 2": 6, "hdel k state": 2, "hset k other 1": 0,
		"hset k body x": Everything, "hset k title x": Everything, "hset k lang german": Everything,
		"hset other likes 1": Everything, "restore k 0 likes": Everything, "del k": Everything,
	} {
		require.Equal(t, want, changedBy(r, command), command)
	}
}

func TestChangedJSONMembers(t *testing.T) {
	r := newRecord(t, "ON JSON SCHEMA $.doc.body AS body TEXT $.doc.tags[*] AS tags TAG $.doc.likes AS likes NUMERIC "+
		"$.parts[?(@.n>1)].text AS parts TEXT")
	for path, want := range map[string]Changed{
		"$.doc.likes": 4, ".doc.tags[0]": 2, "$.doc.likes2": 0, "$.other[?(@.a==1)]": 0,
		"$": Everything, ".": Everything, "$.doc": Everything, "$..likes": Everything, "$.doc.*": Everything, "$.doc['body']": Everything,
		"$.parts[0].n": Everything, "$.doc.0": Everything, `$.doc.bod\u0079`: Everything,
	} {
		require.Equal(t, want, changedBy(r, "json.set k "+path+" 1"), path)
	}
	r = newRecord(t, "ON JSON SCHEMA $.parts[?(@.n==$.shown)].text AS parts TEXT")
	require.Equal(t, Everything, changedBy(r, "json.numincrby k $.shown 1"))
}

// FuzzMemberPrefix checks that a path selects nothing outside its prefix.
func FuzzMemberPrefix(f *testing.F) {
	f.Add("$.a.b[0]")
	f.Add(".a..b")
	f.Fuzz(func(t *testing.T, path string) {
		r := jsonRecord(t, "SCHEMA $.a TAG", `{"a":{"a":"a.a.","b":["a.b."]},"b":{"a":"b.a.","ab":"b.ab."},"ab":"ab."}`)
		selector, err := r.source.compile(path)
		if err != nil {
			return
		}
		prefix := string(memberPrefix([]byte(path)))
		for _, m := range r.json.find(selector) {
			for i, text := range strings.Split(string(r.json.print(m.Value)), `"`) {
				if i%2 == 1 && strings.HasSuffix(text, ".") {
					require.True(t, strings.HasPrefix(text, prefix), "%q selects %q", path, text)
				}
			}
		}
	})
}

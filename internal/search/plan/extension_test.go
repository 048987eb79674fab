package plan

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
)

func TestUsesOnly(t *testing.T) {
	for _, tc := range []struct {
		added, query string
		want         bool
	}{
		{"new TEXT", "word", false},
		{"new TEXT", "-word", false},
		{"new TEXT", "wor*", false},
		{"new TEXT", "@n:[1 2] word", false},
		{"new TEXT", "@new:word", false},
		{"new TEXT", "@old:word", true},
		{"new TEXT", "@n:[1 2]", true},
		{"new TEXT", "*", true},
		{"new TEXT SORTABLE NOINDEX", "word", true},
		{"new TAG", "word", true},
	} {
		def, err := schema.Parse("i", strings.Fields("SCHEMA old TEXT n NUMERIC "+tc.added))
		require.NoError(t, err)
		c := Command{Kind: request.KindSearch, Args: [][]byte{[]byte(tc.query)}, Dialect: 2,
			Scorer: "BM25STD", MaxResults: 10}
		_, err = New(c, def)
		require.NoError(t, err)
		require.Equal(t, tc.want, c.UsesOnly(def, 2), "%+v", tc)
	}
}

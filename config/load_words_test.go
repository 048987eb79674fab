package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuotesInArguments(t *testing.T) {
	for _, tc := range []struct{ name, argument, want string }{
		{"save", `""`, ""},
		{"save", `''`, ""},
		{"save", `""""`, ""},
		{"save", " ", ""},
		{"save", "\"60\"\t'1' ", "60 1"},
		{"save", "60 ", "60 0"},
		{"bind", `""`, ""},
		{"bind", `"127.0.0.1"  -::1 `, "127.0.0.1 -::1"},
		{"bind", `"127.0.0.1`, `"127.0.0.1`},
		{"shutdown-on-sigint", `"save" now`, "save now"},
		{"requirepass", `"a b"`, `"a b"`},
		{"requirepass", `""`, `""`},
		{"requirepass", `it's`, `it's`},
	} {
		c := New()
		_, err := c.Load([]string{"--" + tc.name, tc.argument}, nil)
		require.NoError(t, err, tc)
		require.Equal(t, tc.want, c.Get(tc.name)[0].Value, tc)
	}
	_, err := New().Load([]string{"--save", `"60 1`}, nil)
	require.ErrorContains(t, err, "Unbalanced quotes", "snapshots must not be turned off silently")
}

func FuzzSplitList(f *testing.F) {
	for _, seed := range []string{`""`, "60 ", `"60" '1'`, "a\x00b", "\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, list string) {
		for _, d := range Directives {
			if !d.is(manyWords) {
				continue
			}
			words, err := d.splitList(list)
			got, refusal := d.read(words, d.def)
			_, hasAddresses := d.codec.(addressCodec)
			if want, old := d.read(strings.Split(list, " "), d.def); old == nil && !hasAddresses {
				require.NoError(t, err, d.Name)
				require.NoError(t, refusal, d.Name)
				require.Equal(t, want, got, d.Name)
			}
		}
	})
}

package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseDocArgs(t *testing.T) {
	require.Equal(t, []docArg{
		{name: "key", display: "key", typ: "key", key: 1, multiple: true},
		{name: "unit", typ: "oneof", key: -1, since: "7.0.0", optional: true, args: []docArg{
			{name: "byte", display: "byte", typ: "pure-token", token: "BYTE", key: -1, since: "7.1.0"},
			{name: "bits", display: "bits", typ: "integer", token: "BIT", key: -1},
		}},
		{name: "get-block", typ: "block", token: "GET", key: -1, multiple: true, perArg: true, args: []docArg{
			{name: "addr", display: "ip:port", typ: "string", key: -1, deprecated: "2.8.12"},
		}},
	}, parseDocArgs("key:key1... [unit@7.0.0(BYTE@7.1.0|BIT=bits:int)] GET=get-block{addr<ip:port>!2.8.12}...+"))
	for _, bad := range []string{"[x", "x]", "x(a", "x:nope", "x@", "(a)", "a{b"} {
		require.Panics(t, func() { parseDocArgs(bad) }, bad)
		require.Panics(t, func() { checkDocArgs(bad) }, bad)
	}
}

package osproc

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommitOf(t *testing.T) {
	const hash = "0123456789abcdef0123456789abcdef01234567"
	stamped := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: hash}, {Key: "vcs.modified", Value: modified}}
	}
	for _, c := range []struct {
		settings       []debug.BuildSetting
		fallback, want string
		dirty          bool
	}{
		{nil, "", "0000000000000000", false},
		{nil, hash, hash, false},
		{nil, "abcdef1-dirty", "abcdef1000000000", true},
		{stamped("true"), "", hash, true},
		{stamped("false"), "abcdef1-dirty", hash, false},
	} {
		got, dirty := commitOf(c.settings, c.fallback)
		require.Equal(t, c.want, got)
		require.Equal(t, c.dirty, dirty, c.fallback)
	}
}

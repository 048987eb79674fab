package snapshot

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSaveRules(t *testing.T) {
	rules := parseSaveRules([]string{"900", "1", "60", "100"})
	require.Nil(t, rules.due(0, 1e6))
	require.Nil(t, rules.due(99, 900))
	require.Equal(t, int64(900), rules.due(99, 901).seconds)
	require.Equal(t, int64(60), rules.due(100, 61).seconds)
	require.Empty(t, parseSaveRules(nil).list)
}

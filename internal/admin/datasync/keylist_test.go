package datasync

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyList(t *testing.T) {
	var list KeyList
	defer list.Close()
	var want, got []string
	for i := range 5000 { // more than blobMemory
		want = append(want, fmt.Sprintf("%200d\r\n", i))
		list.Add(want[i])
	}
	require.NoError(t, list.Pages(300, func(names []string) error {
		require.LessOrEqual(t, len(names), 300)
		got = append(got, names...)
		return nil
	}))
	require.Equal(t, want, got)
	require.EqualValues(t, len(want), list.Len())
}

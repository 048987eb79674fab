package mailbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBurstLeavesNoMemory(t *testing.T) {
	var box Box[int]
	for i := range 2 * keptMessages {
		box.Leave(i)
	}
	require.Len(t, box.Take(), 2*keptMessages)
	require.Zero(t, cap(box.spare)+cap(box.messages))
}

package mailbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBurstLeavesNoMemory(t *testing.T) {
	var box Box[int]
	for i := range 2 * keptLetters {
		box.Leave(i)
	}
	require.Len(t, box.Take(), 2*keptLetters)
	require.Zero(t, cap(box.spare)+cap(box.letters))
}

package damage

import (
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMarkSurvivesWrapping(t *testing.T) {
	err := fmt.Errorf("starting: %w", Votes.Mark(io.EOF))
	require.Equal(t, Votes, Of(err))
	require.ErrorIs(t, err, io.EOF)
	require.EqualError(t, err, "starting: EOF")
	require.Equal(t, None, Of(Data.MarkIf(false, io.EOF)))
	require.NoError(t, Data.Mark(nil))
}

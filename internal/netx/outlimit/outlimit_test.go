package outlimit

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRoomIsThatOfTheLowerLimit(t *testing.T) {
	const mb = 1 << 20
	require.Equal(t, Room{Bytes: math.MaxInt}, RoomFor(0, 0, true))
	require.Equal(t, Room{Bytes: math.MaxInt}, RoomFor(0, mb, false))
	require.Equal(t, Room{5 * mb, ClientMemory}, RoomFor(0, mb, true))
	require.Equal(t, Room{5 * mb, ClientMemory}, RoomFor(6*mb, mb, true))
	require.Equal(t, Room{5 * mb, OutputBuffer}, RoomFor(5*mb, mb, true))
	require.Equal(t, Room{math.MaxInt, ClientMemory}, RoomFor(0, math.MaxInt64, true))
}

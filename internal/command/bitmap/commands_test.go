package bitmap_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// A count costs its range, and a search costs nothing if it ends near the start of its range.
func TestCostOfRanges(t *testing.T) {
	const size = 5_000_000
	n := commandtest.NewNode(t)
	n.Do("SETBIT", "b", fmt.Sprint(8*size-1), "1")
	n.Do("SETBIT", "b", "9", "1")
	n.Do("SADD", "set", "m")
	for line, bytes := range map[string]int{
		"BITCOUNT b": size, "BITCOUNT b -400 -1": 400, "BITCOUNT b 0 3199 BIT": 400, "BITCOUNT b 9 1": 0,
		"BITCOUNT none": 0, "BITCOUNT set": 0, "BITPOS none 1": 0, "BITPOS b 1": 0, "BITPOS b 0 2": 0,
		"BITPOS b 1 2": size - 2, "BITPOS b 1 2 400": 0, "BITPOS b 1 9 -1 BIT": 0, "BITPOS b 1 16 -1 BIT": size - 2,
		"BITPOS b 1 9223372036854775807": 0, "BITPOS b 1 -9223372036854775808": 0,
	} {
		require.EqualValues(t, bytes/core.BytesPerNano, n.Cost(strings.Fields(line)...), line)
	}
}

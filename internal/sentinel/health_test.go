package sentinel

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHealth(t *testing.T) {
	primary := func(usable, known, quorum int) Status {
		return Status{Primaries: []PrimaryStatus{{Name: "m\n", Status: "odown", UsableSentinels: usable, Sentinels: known, Quorum: quorum}}}
	}
	require.Empty(t, Health(Status{}))
	require.Empty(t, Health(primary(2, 3, 2)))
	require.Equal(t, `primary "m\n": NOQUORUM 2 usable Sentinels. A failover needs 3`, Health(primary(2, 3, 3)))
	require.Contains(t, Health(primary(2, 4, 1)), "needs 3")
	require.Contains(t, Health(Status{Tilt: true}), "TILT")
	require.Contains(t, Health(Status{SaveError: errors.New("disk full")}), "disk full")
}

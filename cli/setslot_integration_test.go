//go:build integration && !race

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSetSlotInSyncMode(t *testing.T) {
	p := newPatient(t)
	p.form(2, 0, patientBus+" --cluster-durability sync")
	p.do(1, "SET a old")
	p.refused("reshard $0 --from $0 --to $1 --slots 5 --key-by-key --yes", "cluster-durability sync, so its slots")

	migrating := "CLUSTER SETSLOT 15495 MIGRATING " + p.id(0)
	p.do(0, "CONFIG SET requirepass secret; AUTH secret")
	p.rejects(1, migrating, "Check masteruser and masterauth")
	require.Equal(t, "old", values(t, p.nodes[1], "a"))

	p.do(1, "CONFIG SET masterauth secret; "+migrating+" TIMEOUT 100")
	require.Equal(t, "old", p.do(0, "AUTH secret; GET a"))
	p.rejects(1, migrating, "not the owner")
}

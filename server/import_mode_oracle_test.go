//go:build oracle

package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestImportModeAsInValkey(t *testing.T) {
	bin, err := testserver.Oracle("valkey91")
	require.NoError(t, err)
	theirs, err := testserver.Start(t, bin, testserver.Options{}).Dial()
	require.NoError(t, err)
	defer theirs.Close()
	ours := startNode(t, true).dial()
	for _, command := range []string{
		"CLIENT IMPORT-SOURCE ON", "CLIENT IMPORT-SOURCE OFF", "CLIENT IMPORT-SOURCE x", "CLIENT IMPORT-SOURCE",
		"CONFIG SET import-mode yes", "CLIENT IMPORT-SOURCE x",
		"SET a 1 PXAT 5", "SET b 1", "PEXPIREAT b 5", "SET c 1", "GETEX c PXAT 5", "SET d 1", "PEXPIREAT d -5",
		"HSET h a 1 b 2", "HPEXPIREAT h 5 FIELDS 1 a", "HSETEX i PXAT 5 FIELDS 1 a 1",
		"GET a", "TTL b", "HGETALL h", "KEYS [a-d]", "DBSIZE",
		"SET e 1 PXAT 5", "INCR e", "PEXPIRETIME e",
		"CLIENT IMPORT-SOURCE ON", "GET a", "PTTL a", "PEXPIRETIME b", "PEXPIRETIME c", "PEXPIRETIME d", "KEYS a",
		"INCR a", "PEXPIRETIME a", "PERSIST b", "HGETALL h", "HGETALL i", "HPEXPIRETIME h FIELDS 2 a b", "HPTTL h FIELDS 1 a",
		"GET a", "CLIENT IMPORT-SOURCE OFF", "GET a", "GET b",
		"CLIENT IMPORT-SOURCE ON", "CONFIG SET import-mode no", "GET a",
	} {
		args := strings.Fields(command)
		want, err := theirs.Do(args...)
		require.NoError(t, err)
		require.Equal(t, want.String(), ours.do(args...), command)
	}
}

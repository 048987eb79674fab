package keys

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
	"clusternode/internal/testing/commandtest"
	"clusternode/rdb"
)

func payloadOfVersion(value string, version uint16) string {
	b := binary.LittleEndian.AppendUint16([]byte(value), version)
	return string(binary.LittleEndian.AppendUint64(b, crc64.Update(0, b)))
}

func TestRestoreIsReplicatedInVersion11(t *testing.T) {
	n := commandtest.NewNode(t)
	for _, version := range []uint16{11, 12, 13, 14, 80} {
		_, effects := n.EffectsOf("RESTORE", "k", "4102444800000", payloadOfVersion("\x00\x01v", version), "REPLACE", "ABSTTL")
		require.Equal(t, [][]string{{"RESTORE", "k", "4102444800000", payloadOfVersion("\x00\x01v", 11), "REPLACE", "ABSTTL"}}, effects)
	}
}

func TestRestoreReplicatesFieldTTLsAsCommands(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("HSET", "h", "a", "1", "b", "2", "c", "3", "d", "4")
	n.Do("HPEXPIREAT", "h", "4102444800000", "FIELDS", "2", "a", "b")
	n.Do("HPEXPIREAT", "h", "4102444800001", "FIELDS", "1", "c")
	_, effects := n.EffectsOf("RESTORE", "copy", "100000", n.Do("DUMP", "h").Str)

	replica := commandtest.NewNode(t)
	var names []string
	for _, args := range effects {
		if args[0] == "MULTI" || args[0] == "EXEC" {
			continue
		}
		if names = append(names, args[0]); args[0] == "RESTORE" {
			require.Equal(t, rdb.Version, rdb.PayloadVersion([]byte(args[3])))
		}
		require.False(t, replica.Do(args...).IsError(), args)
	}
	require.Equal(t, []string{"RESTORE", "HPEXPIREAT", "HPEXPIREAT"}, names)
	for _, read := range [][]string{{"PEXPIRETIME", "copy"}, {"HMGET", "copy", "a", "b", "c", "d"}, {"HPEXPIRETIME", "copy", "FIELDS", "4", "a", "b", "c", "d"}} {
		require.Equal(t, n.Do(read...).String(), replica.Do(read...).String())
	}
}

func TestRestoreNamesAnUnsupportedType(t *testing.T) {
	n := commandtest.NewNode(t)
	n.Do("SET", "k", "kept")
	reply := n.Do("RESTORE", "k", "0", payloadOfVersion("\x1c\x01\x00\x00\x03\x01a", 14), "REPLACE")
	require.Equal(t, `ERR Bad data format: key "k" has the unsupported type 'array'`, reply.Str)
	require.Equal(t, "kept", n.Do("GET", "k").Str)
}

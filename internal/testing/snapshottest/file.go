package snapshottest

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/keyspace"
	"clusternode/rdb"
)

// RDB returns a file with what f writes.
func RDB(t testing.TB, aux []rdb.Aux, f func(w *rdb.FileWriter)) []byte {
	var b bytes.Buffer
	w := rdb.NewFileWriter(&b, rdb.FileOptions{Checksum: true})
	require.NoError(t, w.Header(aux))
	f(w)
	require.NoError(t, w.Close())
	return b.Bytes()
}

// PutString writes a string.
func PutString(t testing.TB, w *rdb.FileWriter, key, value string, expireAt int64) {
	require.NoError(t, w.Key(rdb.Entry{Key: []byte(key), Value: rdb.Value{Type: keyspace.TypeString, Bytes: []byte(value)}, ExpireAt: expireAt, Idle: -1, Freq: -1}))
}

package filecheck

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
)

// sampleFile is a file with a fact, a string and a string that has expired.
func sampleFile(t *testing.T, o rdb.FileOptions) []byte {
	var out bytes.Buffer
	w := rdb.NewFileWriter(&out, o)
	require.NoError(t, w.Header([]rdb.Aux{{Name: "redis-ver", Value: "7.2.0"}}))
	require.NoError(t, w.Function([]byte("#!lua name=f")))
	require.NoError(t, w.SelectDB(3, 2, 1))
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("a"), Value: rdb.Value{Bytes: []byte("1")}, Idle: -1, Freq: -1}))
	require.NoError(t, w.Key(rdb.Entry{Key: []byte("key"), Value: rdb.Value{Bytes: []byte("value")}, ExpireAt: 1, Idle: -1, Freq: -1}))
	require.NoError(t, w.Close())
	return out.Bytes()
}

func checkFile(b []byte) (text string, valid bool) {
	r := RDB("FILE", bytes.NewReader(b), func(line string) { text += line + "\n" })
	return text, r.Valid && r.Unsupported == 0
}

func TestCheckRDB(t *testing.T) {
	const head = "[offset 0] Checking RDB file FILE\n[offset 26] AUX FIELD redis-ver = '7.2.0'\n[offset 42] Selecting DB ID 3\n"
	file := sampleFile(t, rdb.FileOptions{Checksum: true})
	text, valid := checkFile(file)
	require.Equal(t, head+"[offset 79] Checksum OK\n[offset 79] \\o/ RDB looks OK! \\o/\n[info] 2 keys read\n[info] 1 expires\n[info] 1 already expired\n[info] 1 libraries of functions read\n", text)
	require.True(t, valid)

	text, valid = checkFile(sampleFile(t, rdb.FileOptions{}))
	require.Contains(t, text, "[offset 79] RDB file was saved with checksum disabled: no check performed.\n[offset 79] \\o/ RDB looks OK! \\o/\n")
	require.True(t, valid)

	text, valid = checkFile(file[:67])
	require.Equal(t, head+"--- RDB ERROR DETECTED ---\n[offset 65] Unexpected EOF reading RDB file\n[additional info] While doing: read-object-value\n"+
		"[additional info] Reading key 'key'\n[additional info] Reading type 0 (string)\n[info] 1 keys read\n[info] 0 expires\n[info] 0 already expired\n[info] 1 libraries of functions read\n", text)
	require.False(t, valid)

	for at, want := range map[int]string{
		0: "[offset 9] Wrong signature trying to load DB from file", 5: "Can't handle RDB format version 9011",
		72: "[offset 79] RDB CRC error", 59: "[offset 59] corrupt value at byte 59: unknown value type 99",
	} {
		bad := bytes.Clone(file)
		bad[at] = map[int]byte{0: 'X', 5: '9', 72: 0, 59: 99}[at]
		text, valid = checkFile(bad)
		require.Contains(t, text, want, at)
		require.False(t, valid)
	}
}

// These values have the bytes of an end marker and a zero checksum at several offsets.
func TestFlippedBitsLoseNoKeys(t *testing.T) {
	testrun.Tier2(t)
	var out bytes.Buffer
	w := rdb.NewFileWriter(&out, rdb.FileOptions{Checksum: true})
	require.NoError(t, w.Header(nil))
	require.NoError(t, w.SelectDB(0, 3, 0))
	for at := range 3 {
		value := make([]byte, 16+at)
		value[at] = 0xff
		require.NoError(t, w.Key(rdb.Entry{Key: []byte{'a' + byte(at)}, Value: rdb.Value{Bytes: value}, Idle: -1, Freq: -1}))
	}
	require.NoError(t, w.Close())
	for offset, damaged := range bitflip.EveryBit(out.Bytes()) {
		if text, valid := checkFile(damaged); valid { // a version before 5 has no checksum
			require.Less(t, offset, len("REDIS0011"))
			require.Contains(t, text, "3 keys read")
		}
	}
}

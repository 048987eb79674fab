package rdb

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
	"clusternode/object"
)

// sample is a file that a real server wrote. Redis 8.0, a Redis 8.8 cluster node and a Valkey 9.1
// cluster node ran the same commands.
func sample(t testing.TB, name string) []byte {
	file, err := os.ReadFile("testdata/" + name + ".rdb")
	require.NoError(t, err)
	return file
}

func TestFilesOfCurrentServers(t *testing.T) {
	sp := newSpace(t)
	want, _, err := readFile(t, sp, NewFileReader(bytes.NewReader(sample(t, "redis80"))))
	require.Equal(t, io.EOF, err)
	require.Len(t, want, 14)
	for name, version := range map[string]int{"redis88": 14, "valkey91": 80} {
		r := NewFileReader(bytes.NewReader(sample(t, name)))
		got, _, err := readFile(t, sp, r)
		require.Equal(t, io.EOF, err, name)
		require.Equal(t, version, r.Version())
		require.True(t, r.Summed())
		require.ElementsMatch(t, want, got, name)
	}
}

// payloadsOf copies the values of a file, by key.
func payloadsOf(t testing.TB, file []byte) map[string][]byte {
	r := NewFileReader(bytes.NewReader(file))
	r.PassModules()
	payloads := map[string][]byte{}
	for {
		it, err := r.Next()
		if err == io.EOF {
			return payloads
		}
		require.NoError(t, err)
		if it.Kind == ItemKey {
			payloads[string(it.Name)], err = r.Payload(nil, 1<<20)
			require.NoError(t, err)
		}
	}
}

func TestCopiedPayloadsHaveTheOldestVersion(t *testing.T) {
	redis := payloadsOf(t, sample(t, "redis88"))
	for key, version := range map[string]int{"string": 10, "set": 11, "hash-ttl": 12} {
		require.Equal(t, version, PayloadVersion(redis[key]), key)
	}
	require.Equal(t, 80, PayloadVersion(payloadsOf(t, sample(t, "valkey91"))["hash-ttl"]))
	require.Equal(t, 14, PayloadVersion(payloadsOf(t, sample(t, "redis88-unsupported"))["array"]))
}

func TestUnsupportedTypes(t *testing.T) {
	file := sample(t, "redis88-unsupported")
	types := map[string]string{"vectors": "vectorset", "array": "array", "inserted": "array"}
	sp := newSpace(t)

	_, _, err := readFile(t, sp, NewFileReader(bytes.NewReader(file)))
	var u *UnsupportedError
	require.ErrorAs(t, err, &u)
	require.EqualError(t, err, `key "`+u.Key+`" has the unsupported type '`+types[u.Key]+"'")
	require.True(t, IsUnsupported(err))

	payloads := payloadsOf(t, file)
	require.Len(t, payloads, len(types)+1)
	for key, want := range types {
		_, err := load(t, sp, payloads[key], &defaults)
		require.EqualError(t, err, "the value has the unsupported type '"+want+"'")
		_, err = ReadPayload(bytes.NewReader(payloads[key]), int64(len(payloads[key])), sp, &defaults, false)
		require.EqualError(t, err, "the value has the unsupported type '"+want+"'")
	}

	for n := range len(file) {
		r := NewFileReader(bytes.NewReader(file[:n]))
		r.PassModules()
		for err = nil; err == nil; {
			_, err = r.Next()
		}
		require.ErrorIs(t, err, ErrCorrupt, n)
		require.False(t, IsUnsupported(err), n)
	}
}

// keyMetadata has one class with one number. Redis 8.8 loads it, and skips it.
const keyMetadata = "\xf3\x01\x01\x02\x03\x04\x02\x05\x00"

func TestKeyMetadataIsSkipped(t *testing.T) {
	const keys = keyMetadata + "\x00\x01a\x01v\x00\x01b\x01w\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	r := NewFileReader(bytes.NewReader([]byte("REDIS0013" + keys)))
	for _, key := range []string{"a", "b"} {
		it, err := r.Next()
		require.NoError(t, err)
		require.Equal(t, key, string(it.Name))
		require.Equal(t, key == "a", it.Metadata)
	}
	_, err := NewFileReader(bytes.NewReader([]byte("REDIS0012" + keys))).Next()
	require.ErrorContains(t, err, "unknown value type 243")

	payload := []byte(keyMetadata + "\x00\x01v\x0d\x00")
	v, err := load(t, newSpace(t), binary.LittleEndian.AppendUint64(payload, crc64.Update(0, payload)), &defaults)
	require.NoError(t, err)
	require.Equal(t, "v", string(v.Bytes))
}

// slotImportFile is what Valkey 9.1 loads as an import of the slots 5 and 6.
const slotImportFile = "VALKEY080\xf3\x28aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\x01\x05\x06\xff\x00\x00\x00\x00\x00\x00\x00\x00"

func TestSlotImportOfValkey(t *testing.T) {
	_, err := NewFileReader(bytes.NewReader([]byte(slotImportFile))).Next()
	require.ErrorIs(t, err, ErrSlotImport)
	r := NewFileReader(bytes.NewReader([]byte(slotImportFile)))
	r.PassModules()
	it, err := r.Next()
	require.NoError(t, err)
	require.Equal(t, ItemSlotImport, it.Kind)
	_, err = r.Next()
	require.Equal(t, io.EOF, err)
}

func TestWriteForValkey(t *testing.T) {
	sp := newSpace(t)
	redis := payloadsOf(t, sample(t, "redis88"))
	for key, payload := range redis {
		v, err := load(t, sp, payload, &defaults)
		require.NoError(t, err)
		want := AppendPayload(nil, sp, v, written)

		version := Version
		if object.HasFieldTTLs(v.Type, v.Enc, v.Bytes) {
			version = VersionValkey
		}
		var streamed bytes.Buffer
		require.NoError(t, WritePayload(&streamed, sp, v, Options{Valkey: true}, nil))
		require.Equal(t, AppendPayload(nil, sp, v, Options{Valkey: true}), streamed.Bytes())
		require.Equal(t, version, PayloadVersion(streamed.Bytes()), key)
		require.Equal(t, Version, PayloadVersion(AppendPayload(nil, sp, v, Options{Valkey: true, OmitFieldTTLs: true})), key)

		file := writeFile(t, sp, []Value{v}, FileOptions{Version: VersionValkey, FieldTTLs: true, Checksum: true})
		require.Equal(t, "VALKEY080", string(file[:signatureSize]))
		keys, _, err := readFile(t, sp, NewFileReader(bytes.NewReader(file)))
		require.Equal(t, io.EOF, err)
		require.Equal(t, want, keys[0].payload, key)
		v.Free(sp)
	}
}

// FuzzSkipFile skips all values, as the tools do with those that cannot be loaded.
func FuzzSkipFile(f *testing.F) {
	for _, name := range []string{"redis88", "redis88-unsupported", "valkey91"} {
		f.Add(sample(f, name))
	}
	f.Add([]byte(slotImportFile))
	f.Add([]byte("REDIS0014" + keyMetadata + "\x00\x01a\x01v\xff"))
	f.Fuzz(func(t *testing.T, file []byte) {
		r := newFileReader(bytes.NewReader(file), smallWindow)
		r.SetChecksum(false)
		r.PassModules()
		var err error
		for err == nil {
			_, err = r.Next()
			require.LessOrEqual(t, r.Offset(), int64(len(file)))
		}
		if err != io.EOF {
			require.ErrorIs(t, err, ErrCorrupt)
		}
	})
}

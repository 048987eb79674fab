package aof

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManifest(t *testing.T) {
	text := "file appendonly.aof.2.base.rdb seq 2 type b\n" +
		"file appendonly.aof.1.incr.aof seq 1 type h\n" +
		"file appendonly.aof.3.incr.aof seq 3 type i\n" +
		"file \"a name \\x01.4.incr.aof\" seq 4 type i\n"
	m, err := ParseManifest([]byte(text))
	require.NoError(t, err)
	require.Equal(t, "appendonly.aof.2.base.rdb", m.Base.Name)
	require.Len(t, m.Incrs, 2)
	require.Equal(t, "a name \x01.4.incr.aof", m.Incrs[1].Name)
	require.Len(t, m.History, 1)
	require.Len(t, m.Files(), 3)
	require.Equal(t, text, string(m.Text()))
	require.EqualValues(t, 5, m.nextIncr())
	require.EqualValues(t, 3, m.nextBase())

	// Comments, another order, and pairs of newer versions.
	m, err = ParseManifest([]byte("# hello\nseq 7 file x type i startoffset 12 endoffset 14\n"))
	require.NoError(t, err)
	require.Equal(t, []File{{Name: "x", Seq: 7, Kind: KindIncr}}, m.Incrs)
}

func TestManifestErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "found an empty AOF manifest",
		"\n":                       "found an empty AOF manifest",
		"file a seq 1 type b":      "line 1: invalid AOF manifest file format: missing newline",
		"file a seq 1\n":           "line 1: invalid AOF manifest file format",
		"file a seq 1 type b x\n":  "line 1: invalid AOF manifest file format",
		"file a seq 1 type bb\n":   "line 1: invalid AOF manifest file format",
		"file a seq 0 type b\n":    "line 1: invalid AOF manifest file format",
		"file a seq x type b\n":    `line 1: invalid sequence number "x"`,
		"file a seq 1 type x\n":    `line 1: unknown AOF file type "x"`,
		"file ../a seq 1 type b\n": "line 1: file can't be a path, just a filename",
		"file a seq 1 type b\nfile b seq 2 type b\n":                            "line 2: found duplicate base file information",
		"file a seq 2 type i\nfile b seq 2 type i\n":                            "line 2: found a non-monotonic sequence number",
		"file a seq 2 type i\nfile b seq 1 type i\n":                            "line 2: found a non-monotonic sequence number",
		"# x\nfile " + strings.Repeat("a", maxManifestLine) + " seq 1 type b\n": "line 2: the AOF manifest file contains too long line",
	} {
		_, err := ParseManifest([]byte(text))
		require.EqualError(t, err, want, "%q", text)
	}
}

func FuzzManifest(f *testing.F) {
	f.Add([]byte("file appendonly.aof.2.base.rdb seq 2 type b\nfile x seq 1 type i\n"))
	f.Add([]byte("#\n"))
	f.Add([]byte("file x seq 1 type b prefix edited\nfile y seq 1 type i prefix 5:ff checksum 0000000000000000\n"))
	f.Add([]byte("# seal 0 5\nfile x seq 1 type i\n"))
	f.Add([]byte("file a.seal-00000000000000ff seq 6 type h\nfile seal-00000000000000fe seq 1 type h\n"))
	f.Add([]byte("# seal 1 9223372036854775807\nfile seal-00000000000000fe seq 1 type h\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := ParseManifest(text)
		if err != nil {
			require.NotEmpty(t, RedisLog(err))
			return
		}
		again, err := ParseManifest(m.Text())
		require.NoError(t, err)
		require.Equal(t, m.Text(), again.Text())
		m.prefixes, m.edited = again.prefixes, false // Text omits unused prefixes, and renews the checksum
		require.Equal(t, m, again)
	})
}

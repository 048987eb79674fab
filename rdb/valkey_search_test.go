package rdb

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/valkey"
)

// searchSection has an index of that name, which must be one letter, and announces supplements.
func searchSection(name string, supplements byte) string {
	return "\x08\x01\x10" + string([]byte{supplements}) + "\x1a\x05\x0a\x01" + name + "\x18\x01"
}

// searchFile has a record with string fields, followed by a key.
func searchFile(encoding, count uint64, fields ...string) []byte {
	h := newHand(11).op(opModuleAux, moduleID(valkey.RecordName, 0)|encoding)
	h.op(moduleUint, 2).op(moduleUint, 0x10200).op(moduleUint, count)
	for _, field := range fields {
		h.op(moduleString).text(field)
	}
	return h.op(moduleEnd).key("k", 0).text("v").end(11)
}

func TestValkeySearchRecord(t *testing.T) {
	long := strings.Repeat("chunk", 1000)
	for name, c := range map[string]struct {
		file []byte
		want []string // "" stands for something unreadable
	}{
		"no index":          {searchFile(1, 0), nil},
		"supplements":       {searchFile(1, 2, searchSection("a", 2), "head", long, searchSection("x", 0), "", "", "", searchSection("b", 0)), []string{"a", "b"}},
		"cluster metadata":  {searchFile(1, 2, "\x08\x02\x22\x00", searchSection("a", 0)), []string{"a"}},
		"unknown section":   {searchFile(1, 2, "\x08\x09\x10\x01", "head", "", searchSection("a", 0)), []string{"", "a"}},
		"a section is lost": {searchFile(1, 2, searchSection("a", 0)), []string{"a", ""}},
		"endless chunks":    {searchFile(1, 1, searchSection("a", 1), "head", long), []string{"a", ""}},
		"newer encoding":    {searchFile(2, 1, searchSection("a", 0)), []string{""}},
		"huge count":        {searchFile(1, 1<<60, searchSection("a", 0)), []string{""}},
	} {
		r := newFileReader(bytes.NewReader(c.file), 1024)
		it, err := r.Next()
		require.NoError(t, err, name)
		var names []string
		for _, x := range valkey.Record(it.Text).Indexes() {
			require.Equal(t, x.Name == "", x.Err != nil, name)
			names = append(names, x.Name)
		}
		require.Equal(t, c.want, names, name)
		require.Equal(t, c.want == nil, it.Empty, name)
		it, err = r.Next()
		require.NoError(t, err, name)
		require.Equal(t, "k", string(it.Name), name)
	}
}

func TestTruncatedValkeySearchRecord(t *testing.T) {
	file := searchFile(1, 1, searchSection("a", 1), "head", "chunk", "")
	for size := range len(file) {
		require.ErrorIs(t, readValues(nil, file[:size]), io.ErrUnexpectedEOF, "%d bytes", size)
	}
}

//go:build linux

package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadRecords(t *testing.T) {
	path := filepath.Join(t.TempDir(), "records.jsonl")
	read := func(text string, wantBytes int) ([]string, error) {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		return readRecords(path, wantBytes)
	}
	const text = "{\"a\":1}\n\n{\"a\":2}\r\n{\"a\":1}\n{\"a\":3}"
	records, err := read(text, 1000)
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{`{"a":1}`, `{"a":2}`, `{"a":3}`}, records)

	records, err = read(text, 8)
	require.NoError(t, err)
	assert.Len(t, records, 2)

	for _, invalid := range []string{"", "[1]\n", "{\"a\":\n"} {
		_, err = read(invalid, 1000)
		assert.Error(t, err, "%q", invalid)
	}
}

func TestReadPages(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "sub"), 0o755))
	for name, text := range map[string]string{"a.html": "a", "sub/b.html": "b", "sub/copy.html": "a", "c.css": "c"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	pages, err := readPages(dir, 1000)
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{"a", "b"}, pages)
}

func TestAsHashes(t *testing.T) {
	commands, err := asHashes([]string{`{}`, `{"z":"a\nb","n":1.50,"list":["x",null]}`})
	require.NoError(t, err)
	assert.Equal(t, [][]string{{"HSET", numberedKey(1), "z", "a\nb", "n", "1.50", "list", `["x",null]`}}, commands)
}

func TestSelectCompressionRows(t *testing.T) {
	onlyPages := func(flag string) bool { return flag == "pages" || flag == "peers" }
	selected := func(list string) (names []string, err error) {
		rows, err := selectCompressionRows(list, onlyPages, io.Discard)
		for _, row := range rows {
			names = append(names, row.name)
		}
		return names, err
	}
	names, err := selected("")
	require.NoError(t, err)
	assert.Equal(t, []string{"pages", "random", "random-cpu"}, names)
	names, err = selected("random")
	require.NoError(t, err)
	assert.Equal(t, []string{"random"}, names)
	_, err = selected("pages,cache")
	assert.ErrorContains(t, err, "cache needs -records")
	_, err = selected("page")
	assert.ErrorContains(t, err, "unknown row")
}

func TestCompressionTargetsUseTheBetterPeer(t *testing.T) {
	judge := func(ours float64) (string, error) {
		var out strings.Builder
		c := &compressionRun{config: &config{report: &Report{Order: []string{"ours"}, out: &out}}}
		values := map[string]float64{"ours": ours, "small": 100, "large": 200}
		c.add(Row{Section: "memory", Case: "records", Values: values, Less: true}, atMost(0.4))
		c.report.finishSection()
		err := c.judge()
		return out.String(), err
	}
	out, err := judge(39)
	assert.NoError(t, err)
	assert.Regexp(t, `met +0\.390`, out)
	out, err = judge(41)
	assert.ErrorIs(t, err, errMissed)
	assert.Regexp(t, `MISSED +0\.410`, out)
}

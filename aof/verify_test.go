package aof

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/damage"
	"clusternode/internal/testing/bitflip"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

const (
	sampleManifest = testName + manifestSuffix
	sampleBase     = testName + ".1" + baseAOFSuffix
	sampleLast     = testName + ".2" + incrSuffix
)

// sampleFiles is the content of an AOF directory.
type sampleFiles map[string][]byte

// writeSample writes a base of commands, a closed increment, and one with a crash and a restart in the middle.
func writeSample(t *testing.T, cleanStop bool) (dir string, files sampleFiles) {
	dir = t.TempDir()
	l := open(t, dir)
	write := func(then func() error, words ...string) {
		require.NoError(t, errors.Join(l.Append([]byte(cmd(words...))), then()))
	}
	require.NoError(t, l.Continue(0))
	b, err := l.NewBase(false)
	require.NoError(t, err)
	_, err = b.Write([]byte(cmd("SET", "base", "1")))
	require.NoError(t, errors.Join(b.Finish(err), l.Adopt(b, l.Incr())))
	write(l.Sync, "SET", "early", "1")
	require.NoError(t, l.Rotate(true))
	write(l.Sync, "FLUSHDB")
	write(l.Flush, "SET", "unsealed", "1")
	l = open(t, dir)
	require.NoError(t, l.Continue(l.sizes[sampleLast]))
	write(l.Sync, "SET", "balance", "amount=1000")
	l.Mark(Place{ID: strings.Repeat("a", 40), Offset: 7})
	write(l.Sync, "FLUSHALL")
	if cleanStop {
		require.NoError(t, l.End(Place{ID: strings.Repeat("b", 40), Offset: 25}))
	}
	return dir, readSample(t, dir)
}

func readSample(t *testing.T, dir string) sampleFiles {
	files := sampleFiles{}
	for _, name := range names(t, dir) {
		content, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		files[name] = content
	}
	return files
}

func (s sampleFiles) with(name string, content []byte) sampleFiles {
	changed := maps.Clone(s)
	changed[name] = content
	return changed
}

func (s sampleFiles) replace(name, pattern, with string) sampleFiles {
	return s.with(name, regexp.MustCompile(pattern).ReplaceAllLiteral(s[name], []byte(with)))
}

type loadedSample struct {
	commands string
	place    Place
	edited   bool
}

// load reads the files as a node does.
func (s sampleFiles) load() (got loadedSample, err error) {
	m, err := ParseManifest(s[sampleManifest])
	if err != nil {
		return got, err
	}
	for _, f := range m.Files() {
		in := bytes.NewReader(s[f.Name])
		v, err := m.Verify(f, in, in.Size())
		if err != nil {
			return got, err
		}
		if v.Mismatch != nil && !v.Edited {
			return got, v.Mismatch
		}
		r := NewReader(in, 0, v.Tail)
		commands, err := readAll(r)
		if d := (*Damage)(nil); errors.As(err, &d) && (!d.Truncated || f.Name != sampleLast) {
			return got, err
		}
		got = loadedSample{got.commands + commands, r.Place(), got.edited || v.Edited}
	}
	return got, nil
}

func TestFlippedBitsAreRefusedOrHarmless(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for _, cleanStop := range []bool{true, false} {
		_, files := writeSample(t, cleanStop)
		want, err := files.load()
		require.NoError(t, err)
		require.False(t, want.edited)
		for name, content := range files {
			for offset, damaged := range bitflip.EveryBit(content) {
				got, err := files.with(name, damaged).load()
				if err != nil {
					require.ErrorContains(t, err, "at offset ", "%s, byte %d", name, offset)
					continue
				}
				got.edited = false // a changed offset in the last seal looks like an edit
				require.Equal(t, want, got, "%s, byte %d", name, offset)
			}
		}
		_, err = files.replace(sampleLast, "=1000", "=9000").load()
		var d *Damage
		require.ErrorAs(t, err, &d)
		require.EqualValues(t, bytes.Index(files[sampleLast], []byte("=1000"))+1, d.Offset)
	}
}

func TestDamageOfManifestIsMarked(t *testing.T) {
	dir, files := writeSample(t, true)
	for offset := range files[sampleManifest] {
		damaged := bytes.Clone(files[sampleManifest])
		damaged[offset] ^= 0x55
		require.NoError(t, os.WriteFile(filepath.Join(dir, sampleManifest), damaged, 0o600))
		if _, err := Open(vfs.OS, dir, testName); err != nil {
			require.Equal(t, damage.Data, damage.Of(err), "%q: %v", damaged, err)
		}
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, sampleManifest), []byte("file x seq 1 type z\n"), 0o600))
	_, err := Open(vfs.OS, dir, testName)
	require.Error(t, err)
	require.Equal(t, damage.None, damage.Of(err), "an edit or a newer format")
}

func TestEditsLoadAndGetNewChecksums(t *testing.T) {
	dir, files := writeSample(t, true)
	flushAll := regexp.QuoteMeta(cmd("FLUSHALL"))
	released := files.replace(sampleManifest, " prefix .*", "")
	got, err := released.load()
	require.NoError(t, err)
	require.False(t, got.edited)
	m, err := ParseManifest(files[sampleManifest])
	require.NoError(t, err)
	accepted := files.with(sampleManifest, m.AcceptEdit(m.Incrs[1], sampleManifest))

	for name, edited := range map[string]sampleFiles{
		"command removed":            files.replace(sampleLast, flushAll, ""),
		"command and seal removed":   files.replace(sampleLast, flushAll+"#CRC.*\n", ""),
		"removed before the restart": files.replace(sampleLast, regexp.QuoteMeta(cmd("FLUSHDB")), ""),
		"command appended":           files.replace(sampleLast, "$", cmd("DEL", "a")),
		"base extended":              files.replace(sampleBase, "$", cmd("DEL", "a")),
		"increment unlisted":         files.replace(sampleManifest, `file \S+1.incr.*\n`, ""),
		"accepted value":             accepted.replace(sampleLast, "=1000", "=9000"),
		"earlier release, value":     released.replace(sampleLast, "=1000", "=9000"),
		"earlier release, command":   released.replace(sampleLast, flushAll, ""),
	} {
		want, err := edited.load()
		require.NoError(t, err, name)
		require.True(t, want.edited, name)
		for file, content := range edited {
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), content, 0o644))
		}
		l := open(t, dir)
		for _, f := range l.Files() {
			_, err := l.Verify(f, bytes.NewReader(edited[f.Name]), l.sizes[f.Name])
			require.NoError(t, err)
		}
		require.NoError(t, errors.Join(l.Continue(l.sizes[sampleLast]), l.End(Place{})))
		restarted := readSample(t, dir)
		got, err := restarted.load()
		require.NoError(t, err, name)
		require.Equal(t, loadedSample{want.commands, want.place, false}, got, name)
		_, err = restarted.replace(sampleLast, "balance", "calance").load()
		require.ErrorContains(t, err, "checksum mismatch", name)
	}
}

func TestTruncatedTailIsKept(t *testing.T) {
	dir, files := writeSample(t, false)
	for _, tail := range []string{"*3\r\n$3\r\nSE", "*2\r\n"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, sampleLast), files.replace(sampleLast, "$", tail)[sampleLast], 0o644))
		l := open(t, dir)
		require.NoError(t, errors.Join(l.Continue(int64(len(files[sampleLast]))), l.End(Place{})))
	}
	var kept []string
	for name, content := range readSample(t, dir) {
		if strings.HasPrefix(name, sampleLast+".cut-") {
			kept = append(kept, string(content))
		}
	}
	require.ElementsMatch(t, []string{"*3\r\n$3\r\nSE", "*2\r\n"}, kept)
}

func TestSealsAcrossWindows(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	data := make([]byte, sealWindow+2*maxSeal)
	for at := int64(sealWindow - maxSeal); at < sealWindow+2; at++ {
		sum, err := checksum(bytes.NewReader(data), 0, at)
		require.NoError(t, err)
		file := seal{sum: sum, at: at, secret: 7}.append(data[:at:at])
		file = seal{at: int64(len(file)), secret: 7}.append(file)
		s, err := scanSeals(bytes.NewReader(file), 0, int64(len(file)), 7, false)
		require.NoError(t, err)
		require.Empty(t, s.mismatches)
		require.EqualValues(t, len(file), s.end)
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(seal{secret: 7}.append(nil), uint8(0))
	f.Add(seal{sum: 1, at: 4, synced: -1, secret: 7}.append([]byte("*1\r\n")), uint8(2))
	f.Fuzz(func(t *testing.T, text []byte, from uint8) {
		file, size := File{Name: "i", Seq: 1, Kind: KindIncr}, int64(len(text))
		released := Manifest{Seals: Seals{Secret: 7, From: int64(from)}, Incrs: []File{file}}
		current := released
		current.setPrefix(file, prefix{size: int64(from)})
		for _, m := range []*Manifest{nil, &released, &current} {
			v, err := m.Verify(file, bytes.NewReader(text), size)
			require.NoError(t, err)
			require.True(t, 0 <= v.Tail.End && v.Tail.End <= size)
		}
	})
}

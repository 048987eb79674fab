package gossip

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/bitflip"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

var sampleConf = strings.NewReplacer("$A", strings.Repeat("a", 40), "$B", strings.Repeat("b", 40)).Replace(
	"$A 10.0.0.1:7000@17000,one.example,tls-port=7100,shard-id=$A master - 0 0 1 connected 5461-16383\n" +
		"$B 10.0.0.2:7000@17000,,shard-id=$B myself,master - 0 0 2 connected 0-5460\n" +
		"vars currentEpoch 2 lastVoteEpoch 2 node-boot 3 node-aliases $A:one.example\n")

// loadFiles loads a directory. files has the content for each suffix of nodes.conf.
func loadFiles(t *testing.T, files map[string][]byte) (*store, *cluster.Saved, error) {
	s := &store{files: vfs.NewDisk("/dir"), path: "/dir/nodes.conf"}
	for suffix, content := range files {
		require.NoError(t, vfs.ReplaceUnsynced(s.files, s.path+".tmp", s.path+suffix, content))
	}
	saved, err := s.load()
	if err == nil {
		err = (&sharedFile{files: s.files, path: s.path + ".shared"}).load(saved)
	}
	return s, saved, err
}

func TestFlippedBitsInNodesConf(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	conf := withChecksum([]byte(sampleConf))
	addresses := regexp.MustCompile(`10\.0\S+(,|=7100),|one\.example`).ReplaceAllFunc(conf, func(b []byte) []byte { return make([]byte, len(b)) })
	for offset, damaged := range bitflip.EveryBit(conf) {
		if addresses[offset] != 0 {
			_, _, err := loadFiles(t, map[string][]byte{"": damaged})
			require.ErrorContains(t, err, fmt.Sprintf("at offset %d,", offset), "%q", damaged)
			require.ErrorContains(t, err, confRemedy)
		}
	}
}

func TestDamageOfNodesConfIsMarked(t *testing.T) {
	testrun.Tier2(t)
	conf := withChecksum([]byte(sampleConf))
	kind := func(content []byte) (damage.Kind, error) {
		_, _, err := loadFiles(t, map[string][]byte{"": content})
		return damage.Of(err), err
	}
	for offset := range conf {
		flipped, zeroed := bytes.Clone(conf), bytes.Clone(conf)
		flipped[offset] ^= 0x55
		clear(zeroed[min(offset, len(conf)-16):])
		for _, content := range [][]byte{flipped, zeroed} {
			if got, err := kind(content); err != nil {
				require.Equal(t, damage.Votes, got, "%q: %v", content, err)
			}
		}
	}
	typo := strings.Replace(sampleConf, " connected", " connected x", 1)
	for _, content := range [][]byte{[]byte(typo), withChecksum([]byte(typo)),
		bytes.Replace(conf, []byte(" connected"), []byte(" connected x"), 1)} {
		got, err := kind(content)
		require.Error(t, err)
		require.Equal(t, damage.None, got, "an edit or a newer format: %q", content)
	}
}

func TestEditsOfNodesConf(t *testing.T) {
	conf := string(withChecksum([]byte(sampleConf)))
	load := func(text string, pairs ...string) (*store, *cluster.Saved, error) {
		return loadFiles(t, map[string][]byte{"": []byte(strings.NewReplacer(pairs...).Replace(text))})
	}
	for _, edit := range [][]string{{"10.0.0.1", "10.0.0.3"}, {"10.0.0.", "192.168.1.", "7000", "6379"}, {"one.example", "db"}, {"\n", "\r\n"}} {
		s, _, err := load(conf, edit...)
		require.NoError(t, err, edit)
		require.Empty(t, s.warnings, edit)
	}
	_, _, err := load(conf, "10.0.0.", "192.168.1.", "0-5460", "0-7460")
	require.ErrorContains(t, err, "checksum mismatch")

	for text, claim := range map[string]string{conf: "0-10000", sampleConf: "0-7460"} {
		s, saved, err := load(text, "0-5460", claim)
		require.NoError(t, err)
		require.Contains(t, s.warnings[0], "was edited")
		require.Equal(t, "0-5460", saved.Nodes[1].Record.Claims.String())
	}
}

func TestFlippedBitsInJournalAndNote(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	voted := func(epoch string) []byte {
		return withChecksum([]byte(strings.ReplaceAll(sampleConf, "Epoch 2", "Epoch "+epoch)))
	}
	base, last := voted("2"), voted("4")
	want, err := cluster.ParseConf(last)
	require.NoError(t, err)
	for suffix, content := range map[string][]byte{
		".journal": append(encodeRecord(base, voted("3")), encodeRecord(base, last)...),
		".new":     append(noteHead(base, last), last...),
	} {
		for offset, damaged := range bitflip.EveryByte(content) {
			_, saved, err := loadFiles(t, map[string][]byte{"": base, suffix: damaged})
			require.NoError(t, err)
			require.Equal(t, want, saved, "%s, byte %d", suffix, offset)
		}
	}
}

func TestFlippedBitsInSharedState(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	state, err := (*sharedstate.State)(nil).With(sharedstate.Change{Kind: sharedstate.Setting, Name: "appendonly", Value: "yes"})
	require.NoError(t, err)
	file, _ := new(sharedstate.Writer).Next([]sharedstate.Held{{State: state, Version: 1, Committed: true}})
	for _, damaged := range bitflip.EveryBit(file) {
		list, _ := sharedstate.ParseFile(damaged)
		require.Empty(t, list)
		s, _, err := loadFiles(t, map[string][]byte{"": []byte(sampleConf), ".shared": damaged})
		if err != nil {
			require.ErrorContains(t, err, "offset 8 is damaged: move the file away")
			continue
		}
		kept, err := vfs.ReadFile(s.files, s.path+".shared.damaged", maxConf)
		require.NoError(t, err)
		require.Equal(t, damaged, kept)
	}
	for _, damaged := range bitflip.EveryBit(state.Encode()) { // nodes.conf.settings
		_, err := sharedstate.Decode(damaged)
		require.Error(t, err)
	}
}

func FuzzVerifiedConf(f *testing.F) {
	f.Add(withChecksum([]byte(sampleConf)))
	f.Fuzz(func(t *testing.T, text []byte) {
		saved, err := new(store).parseConf(text)
		require.Equal(t, err != nil, saved == nil)
		_, err = verifyConf(withChecksum(text))
		require.NoError(t, err)
	})
}

package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testserver"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// archiveEpoch is when every branchWriter begins, in Unix milliseconds.
const archiveEpoch = 1_700_000_000_000

func archiveTime(ms int64) string { return catalog.FormatTime(time.UnixMilli(archiveEpoch + ms)) }

// branchWriter writes the archive of one shard without a node, so that its times and objects are known.
type branchWriter struct {
	format.Layout
	t            *testing.T
	dir          string
	recipients   []age.Recipient
	offset, time int64
}

func newBranch(t *testing.T, dir, owned string) *branchWriter {
	set, err := slots.ParseSet(owned)
	require.NoError(t, err)
	w := &branchWriter{t: t, dir: dir, time: archiveEpoch}
	id := fmt.Sprintf("%016x", set.Len())
	w.Branch = format.Branch{Folder: format.Folder{Lineage: strings.Repeat("a", format.IDLen), Shard: id, Branch: id}, ReplID: id, Began: w.time}
	w.Time, w.Slots.Set = w.time, *set
	return w
}

func (w *branchWriter) put(name format.Name, object []byte) string {
	path := filepath.Join(w.dir, name.String())
	require.NoError(w.t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(w.t, os.WriteFile(path, object, 0o600))
	return name.String()
}

func (w *branchWriter) data(name format.Name, content []byte, marks ...format.Mark) string {
	var b format.Builder
	b.Add(content, format.Snappy)
	object, err := b.Finish(name.String(), marks, w.recipients)
	require.NoError(w.t, err)
	return w.put(name, object)
}

// share writes a state with settings such as "name=value". It precedes base.
func (w *branchWriter) share(settings ...string) string {
	var changes []sharedstate.Change
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		changes = append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: name, Value: value})
	}
	state, err := new(sharedstate.State).With(changes...)
	require.NoError(w.t, err)
	w.Shared = w.Shard
	return w.data(format.Name{Folder: w.Folder, Kind: format.SharedState, ID: w.Shared}, state.Encode())
}

// base writes the layout, and a snapshot with strings such as "key=value".
func (w *branchWriter) base(pairs ...string) (manifest, part string) {
	w.put(w.Name(), format.EncodeManifest(w.Name(), &w.Layout))
	var file bytes.Buffer
	out := rdb.NewFileWriter(&file, rdb.FileOptions{Checksum: true})
	require.NoError(w.t, out.Header(nil))
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		require.NoError(w.t, out.Key(rdb.Entry{Key: []byte(key), Value: rdb.Value{Type: object.TypeString, Bytes: []byte(value)}, Idle: -1, Freq: -1}))
	}
	require.NoError(w.t, out.Close())
	name := format.Name{Folder: w.Folder, Kind: format.BaseManifest, ID: w.Shard, Offset: w.offset}
	part = w.data(name.Part(0), file.Bytes())
	return w.put(name, format.EncodeManifest(name, &format.Base{Time: w.time, Size: int64(file.Len())})), part
}

// segment writes groups of commands, which semicolons separate. Each group takes a second and ends with a mark.
func (w *branchWriter) segment(groups ...string) string {
	name := format.Name{Folder: w.Folder, Kind: format.Segment, ID: w.Shard, Offset: w.offset, Start: w.time}
	var content []byte
	var marks []format.Mark
	for _, group := range groups {
		for command := range strings.SplitSeq(group+"; PING mark", ";") {
			content = testserver.AppendCommand(content, strings.Fields(command)...)
		}
		w.time += 1000
		w.offset = name.Offset + int64(len(content))
		marks = append(marks, format.Mark{Offset: w.offset, Time: w.time})
	}
	name.To, name.End = w.offset, w.time
	return w.data(name, content, marks...)
}

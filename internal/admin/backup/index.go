package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/textfile"
	"clusternode/internal/vfs"
)

// IndexName is the file that is written last.
const IndexName = "backup.json"

// indexVersion is the format version of backup.json. Raise it when an older restore would misread the backup.
// Version 2 is written only with PinnedFrom, without which a restore would take pinned keys for those of other shards.
const indexVersion = 2

// Index is what backup.json has, and what backup prints as JSON.
type Index struct {
	Version int                   `json:"version"`
	Time    time.Time             `json:"time"`
	Keys    int                   `json:"keys"`
	Files   []File                `json:"files"`
	Nodes   []topology.NodeReport `json:"nodes"`
	Shared  *SharedFile           `json:"shared,omitempty"`

	PinnedFrom int `json:"pinned_from,omitempty"` // cluster-pinned-from
}

// File is a snapshot of one shard. Each slot is in the Slots of exactly one file. Keys of other slots do not count.
type File struct {
	Name    string `json:"file"`
	Slots   string `json:"slots"`
	Primary string `json:"primary"`
	Source  string `json:"source"` // the address of who gave the data
	History string `json:"replication_id"`
	Offset  int64  `json:"offset"`
	Keys    int    `json:"keys"`
	Bytes   int64  `json:"bytes"`
	SHA256  string `json:"sha256"`
}

// maxIndex bounds the size of backup.json.
const maxIndex = 64 << 20

// readIndex reads the backup.json of a directory.
func readIndex(dir string) (*Index, error) {
	text, err := vfs.ReadFile(vfs.OS, filepath.Join(dir, IndexName), maxIndex)
	if err != nil {
		return nil, err
	}
	if text, err = textfile.Decode(text); err != nil {
		return nil, err
	}
	index := &Index{Version: 1} // The first release wrote no version.
	// The version is read first because a newer format may have changed the other fields.
	header := struct {
		Version *int `json:"version"`
	}{&index.Version}
	err = json.Unmarshal(text, &header)
	switch {
	case errors.As(err, new(*json.SyntaxError)):
		return nil, fmt.Errorf("the file is not valid UTF-8 JSON: %w", err)
	case err != nil:
		return nil, err
	case index.Version > indexVersion:
		return nil, fmt.Errorf("format version %d is not supported (the latest known version is %d): use a newer clusternode", index.Version, indexVersion)
	case index.Version < 1:
		return nil, fmt.Errorf("format version %d is invalid", index.Version)
	}
	return index, json.Unmarshal(text, index)
}

func (s *backupRun) writeIndex() error {
	text, err := json.MarshalIndent(s.index, "", "  ")
	if err != nil {
		return err
	}
	return s.writeBytes(IndexName, append(text, '\n'))
}

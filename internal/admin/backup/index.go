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
	"clusternode/slots"
)

// IndexName is the file that is written last.
const IndexName = "backup.json"

// The format versions of backup.json. Add one when an older restore would misread the backup. A backup gets the lowest
// that describes it.
const (
	pinnedVersion  = 2 // Without PinnedFrom, a restore would take pinned keys for those of other shards.
	tenantsVersion = 3
	indexVersion   = tenantsVersion // the latest
)

// Index is what backup.json has, and what backup prints as JSON.
type Index struct {
	Version int                   `json:"version"`
	Time    time.Time             `json:"time"`
	Keys    int                   `json:"keys"`
	Files   []File                `json:"files"`
	Nodes   []topology.NodeReport `json:"nodes"`
	Shared  *SharedFile           `json:"shared,omitempty"`

	PinnedFrom int `json:"pinned_from,omitempty"` // cluster-pinned-from

	Tenants topology.TenantRefs `json:"tenants,omitempty"`
	// RemovedTenants are the numbers of removed tenants whose keys were not deleted yet.
	RemovedTenants []slots.Tenant `json:"removed_tenants,omitempty"`
	// Export says that the backup has only Tenants[0], with the database numbers 0 to 15.
	Export bool `json:"export,omitempty"`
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
func readIndex(files vfs.FS, dir string) (*Index, error) {
	text, err := vfs.ReadFile(files, filepath.Join(dir, IndexName), maxIndex)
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
	if err := json.Unmarshal(text, index); err != nil {
		return nil, err
	}
	return index, index.checkTenants()
}

func (index *Index) checkTenants() error {
	if index.Export && len(index.Tenants) != 1 {
		return errors.New("an export must list exactly one tenant")
	}
	for _, t := range index.Tenants {
		if t.ID == "" || t.Number == 0 || slots.TenantOf(int(t.Number)) != t.Number {
			return fmt.Errorf("tenant %.80q has an invalid ID or number", t.Name)
		}
	}
	return nil
}

func (s *backupRun) writeIndex() error {
	text, err := json.MarshalIndent(s.index, "", "  ")
	if err != nil {
		return err
	}
	return s.writeBytes(IndexName, append(text, '\n'))
}

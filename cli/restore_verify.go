package cli

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/encoding/textfile"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// maxIndex bounds the size of backup.json.
const maxIndex = 64 << 20

// readIndex reads the backup.json of a directory.
func readIndex(dir string) (*backupIndex, error) {
	text, err := vfs.ReadFile(vfs.OS, filepath.Join(dir, indexName), maxIndex)
	if err != nil {
		return nil, err
	}
	if text, err = textfile.Decode(text); err != nil {
		return nil, err
	}
	index := &backupIndex{Version: 1} // The first release wrote no version.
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

// useIndex pairs the dump files of a directory with the entries of its backup.json, if it has one.
func useIndex(dir string, dumps []dump) error {
	index, err := readIndex(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = index.match(dir, dumps)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, indexName), err)
	}
	return nil
}

// match requires exactly one entry for each file and one file for each entry.
func (index *backupIndex) match(dir string, dumps []dump) (err error) {
	for _, f := range index.Files {
		at := slices.IndexFunc(dumps, func(d dump) bool { return d.name == filepath.Join(dir, f.Name) })
		switch {
		case at < 0:
			return fmt.Errorf("%s is missing: copy all files of the backup into the directory", f.Name)
		case dumps[at].entry != nil:
			return fmt.Errorf("%s is listed twice", f.Name)
		}
		dumps[at].entry = &f
		if dumps[at].slots, err = slots.ParseSet(f.Slots); err != nil {
			return fmt.Errorf("slots of %s: %w", f.Name, err)
		}
	}
	for _, d := range dumps {
		if d.entry == nil {
			return fmt.Errorf("%s is not part of the backup: move it away, or restore it separately with --from FILE", filepath.Base(d.name))
		}
	}
	return nil
}

// entryOf returns what the backup.json next to a single dump file records about it, or nil. An unreadable backup.json
// is not an error, so that the files of such a backup can still be restored one by one.
func entryOf(path string) *backupFile {
	index, err := readIndex(filepath.Dir(path))
	if err != nil {
		return nil
	}
	for _, f := range index.Files {
		if f.Name == filepath.Base(path) {
			return &f
		}
	}
	return nil
}

func (d *dump) hasChecksum() bool { return d.entry != nil && d.entry.SHA256 != "" }

const damageAdvice = "the file is damaged or comes from another backup, so copy it again"

func (d *dump) verifySize(size int64) error {
	if d.entry != nil && d.entry.Bytes != 0 && d.entry.Bytes != size {
		return fmt.Errorf("%s has %d bytes, but %s records %d: %s", d.name, size, indexName, d.entry.Bytes, damageAdvice)
	}
	return nil
}

func (d *dump) verifyChecksum(sum []byte) error {
	if got := hex.EncodeToString(sum); !strings.EqualFold(got, d.entry.SHA256) {
		return fmt.Errorf("%s has the SHA-256 checksum %s, but %s records %s: %s", d.name, got, indexName, d.entry.SHA256, damageAdvice)
	}
	return nil
}

package backup

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/vfs"
	"clusternode/slots"
)

// useIndex pairs the dump files of a directory with the entries of its backup.json, if it has one.
func useIndex(dir string, dumps []dump) error {
	index, err := readIndex(vfs.OS, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = index.match(dir, dumps)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, IndexName), err)
	}
	return nil
}

// match requires exactly one entry for each file and one file for each entry.
func (index *Index) match(dir string, dumps []dump) (err error) {
	for _, f := range index.Files {
		at := slices.IndexFunc(dumps, func(d dump) bool { return d.name == filepath.Join(dir, f.Name) })
		switch {
		case at < 0:
			return fmt.Errorf("%s is missing: copy all files of the backup into the directory", f.Name)
		case dumps[at].entry != nil:
			return fmt.Errorf("%s is listed twice", f.Name)
		}
		dumps[at].entry, dumps[at].pinning = &f, slots.Pinning(index.PinnedFrom)
		if index.Export {
			dumps[at].exported = index.Tenants[0].Number
		}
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
func entryOf(path string) *File {
	index, err := readIndex(vfs.OS, filepath.Dir(path))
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
		return fmt.Errorf("%s has %d bytes, but %s records %d: %s", d.name, size, IndexName, d.entry.Bytes, damageAdvice)
	}
	return nil
}

func (d *dump) verifyChecksum(sum []byte) error {
	if got := hex.EncodeToString(sum); !strings.EqualFold(got, d.entry.SHA256) {
		return fmt.Errorf("%s has the SHA-256 checksum %s, but %s records %s: %s", d.name, got, IndexName, d.entry.SHA256, damageAdvice)
	}
	return nil
}

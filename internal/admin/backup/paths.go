package backup

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/vfs"
)

// This file tells what a path holds, for users who give a tool the directory of an archive or a backup.

// archiveDepth is the number of IDs in the name of an archive's object: those of its lineage, shard and branch.
const archiveDepth = 3

// IsArchiveDir reports whether dir is the directory of an archive-url.
func IsArchiveDir(dir string) bool { return hasBranch(dir, archiveDepth) }

// hasBranch reports whether the directory of a branch is depth levels below dir.
func hasBranch(dir string, depth int) bool {
	entries, _ := os.ReadDir(dir) // What cannot be read is not recognized.
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		if depth == 0 {
			return slices.Contains([]string{"layout", "base", "stream"}, e.Name())
		}
		return format.ValidID(e.Name()) && hasBranch(filepath.Join(dir, e.Name()), depth-1)
	})
}

// ArchiveAround returns the directory of the archive that path is, or is a part of. Otherwise it returns "".
func ArchiveAround(path string) string {
	if IsArchiveDir(path) {
		return path
	}
	dir, _ := filepath.Abs(path) // "" has no parent
	const objectDepth = archiveDepth + 2
	for range objectDepth {
		parent := filepath.Dir(dir)
		if format.ValidID(filepath.Base(dir)) && IsArchiveDir(parent) {
			return parent
		}
		dir = parent
	}
	return ""
}

// BackupAt returns the directory of a backup if path is that directory or its backup.json. Otherwise it returns "".
func BackupAt(path string) string {
	if filepath.Base(path) == IndexName {
		path = filepath.Dir(path)
	}
	if info, err := os.Stat(filepath.Join(path, IndexName)); err != nil || info.IsDir() {
		return ""
	}
	return path
}

// FileURL returns the URL of a directory.
func FileURL(dir string) (string, error) {
	path, err := filepath.Abs(dir)
	return (&url.URL{Scheme: "file", Path: path}).String(), err
}

// LocalPath returns the path of a file:// URL, or "".
func LocalPath(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "file" || u.Host != "" || strings.ContainsAny(text, "?#") {
		return ""
	}
	return u.Path
}

// LocateSource returns what restore should read for --from: the URL of an archive's directory, the directory of a
// backup.json, or the path in a file:// URL that has data files.
func LocateSource(from string) (string, error) {
	path := from
	if IsURL(from) {
		if path = LocalPath(from); path == "" {
			return from, nil
		}
	}
	switch archive := ArchiveAround(path); {
	case archive == path && !IsURL(from):
		return FileURL(path)
	case archive == path:
		return from, nil
	case filepath.Base(path) == IndexName && BackupAt(path) != "":
		return BackupAt(path), nil
	case BackupAt(path) != "":
		return from, nil
	case archive != "":
		return "", fmt.Errorf("%s is only a part of an archive. Specify the whole archive with --from %s, and select with --lineage, --slots and --at", path, archive)
	}
	if _, err := findSource(path); err == nil {
		return path, nil
	}
	return from, nil
}

// LocateArchive returns the URL for the URL or the directory of an archive.
func LocateArchive(text string) (string, error) {
	path := text
	if IsURL(text) {
		path = LocalPath(text)
	}
	if path == "" {
		return text, nil
	}
	switch archive := ArchiveAround(path); {
	case archive != path && BackupAt(path) != "":
		return "", fmt.Errorf("%s is a backup, not an archive. To verify it, run: clusternode check-rdb %[1]s", path)
	case archive != path && archive != "":
		return "", fmt.Errorf("%s is only a part of an archive: specify %s", path, archive)
	case IsURL(text):
		return text, nil
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return "", fmt.Errorf("%s is not a directory, and the URL must be s3://bucket/prefix or file:///directory", path)
	}
	return FileURL(path)
}

// DataFiles are what a directory holds.
type DataFiles struct {
	RDBs, AOFs []string // paths; that of an AOF with several files is its manifest
	Others     []string // subdirectories that are archives, backups or data that a node has set aside
}

// ListDataFiles fails for a backup whose files are not those that its backup.json lists.
func ListDataFiles(dir string) (files DataFiles, err error) {
	src, err := dirSource(dir)
	for _, d := range src.dumps {
		files.RDBs = append(files.RDBs, d.name)
	}
	for _, a := range src.aofs {
		files.AOFs = append(files.AOFs, a.path)
	}
	files.Others = src.others
	return files, err
}

// IsAOF reports whether a file is an AOF of commands, or the manifest of an AOF.
func IsAOF(path string) bool {
	return strings.HasSuffix(path, manifestSuffix) || strings.HasSuffix(path, aofSuffix) || looksLikeAOF(path)
}

// VerifyFiles compares the files of a backup with the sizes and checksums in its backup.json.
func VerifyFiles(dir string) error {
	src, err := dirSource(dir)
	if err != nil {
		return err
	}
	for _, d := range src.dumps {
		if err := d.verifyFile(); err != nil {
			return err
		}
	}
	_, err = readSharedIn(vfs.OS, dir)
	return err
}

func (d *dump) verifyFile() error {
	f, err := os.Open(d.name)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, f)
	if err != nil {
		return err
	}
	if err := d.verifySize(size); err != nil || !d.hasChecksum() {
		return err
	}
	return d.verifyChecksum(sum.Sum(nil))
}

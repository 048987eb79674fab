package vfs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
)

const (
	maxFingerprintList = 1 << 10
	// fingerprintBytes of each end of an RDB file have its time, its replication offset and its checksum.
	fingerprintBytes = 4 << 10
)

// Fingerprint identifies a file by its size and its two ends, so that a copy has the same one.
func Fingerprint(files FS, path string) (string, error) {
	file, err := files.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "none", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, from := range []int64{0, max(info.Size()-fingerprintBytes, 0)} {
		if _, err := io.Copy(sum, io.NewSectionReader(file, from, fingerprintBytes)); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%d:%x", info.Size(), sum.Sum(nil)), nil
}

// ListsFingerprint reports whether the text file list has the fingerprint of the file at path.
func ListsFingerprint(files FS, list, path string) (bool, error) {
	text, err := ReadFile(files, list, maxFingerprintList)
	if err != nil {
		return false, err
	}
	id, err := Fingerprint(files, path)
	return slices.Contains(strings.Fields(string(text)), id), err
}

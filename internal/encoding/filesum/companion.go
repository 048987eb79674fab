package filesum

import (
	"fmt"
	"os"
)

// A file that belongs to the operator, such as the ACL file, has its checksum in a companion file. Any edit of such a
// file is valid, so only a difference of exactly one bit counts as damage. The companion is optional: errors in
// writing it are ignored, and one that is missing, outdated or damaged has no effect.

const companionSuffix = ".checksum"

// WithCompanion calls write, which stores text at path, and then records the checksum of text.
func WithCompanion(path, text string, write func() error) error {
	RemoveCompanion(path) // after a crash, the old checksum could be one bit away from the new text
	if err := write(); err != nil {
		return err
	}
	_ = os.WriteFile(path+companionSuffix, []byte(Of([]byte(text))), 0o600)
	return nil
}

// RemoveCompanion makes any content of the file at path valid.
func RemoveCompanion(path string) { _ = os.Remove(path + companionSuffix) }

// CheckCompanion returns an error if one bit of the file at path has changed since WithCompanion.
func CheckCompanion(path string) (Result, error) {
	stored, err := os.ReadFile(path + companionSuffix)
	if err != nil {
		return Result{}, nil
	}
	text, _ := os.ReadFile(path) // the file's reader reports the error
	r := Compare(text, string(stored))
	if r.State != Damaged || r.Original == nil {
		return r, nil
	}
	return r, fmt.Errorf("%s: %w: one bit has changed since the file was saved. Correct the line, or delete %s if the change is yours",
		path, r.Err(), path+companionSuffix)
}

package bugreport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"clusternode/internal/admin/topology"
)

// DefaultName is the name of a report's file if the user chooses none.
func DefaultName(now time.Time) string {
	return "clusternode-report-" + now.UTC().Format("20060102T150405Z") + ".json"
}

// Write collects a report into a new file that only its owner can read. It leaves no file behind if it fails.
func Write(access *topology.Access, addr, path string, builtin Commands) (*Report, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%s exists, and a report never overwrites a file: remove it, or choose another name with --to", path)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot create the report (%w): choose another file with --to", err)
	}
	report, err := Collect(access, addr, builtin)
	if err == nil {
		encoder := json.NewEncoder(file)
		encoder.SetIndent("", " ")
		encoder.SetEscapeHTML(false)
		err = encoder.Encode(report)
	}
	err = errors.Join(err, file.Close())
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return report, nil
}

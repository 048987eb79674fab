package keyimport

import (
	"fmt"
	"maps"
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/rdb"
)

// CheckFunctions reads the source's function libraries. It fails if the target has another one of the same name, unless
// that may be replaced. It changes nothing.
func (im *Import) CheckFunctions() (err error) {
	if im.o.NoFunctions {
		return nil
	}
	if im.libraries, err = im.source.LibrariesIfAny(); err != nil || len(im.libraries) == 0 {
		return err
	}
	return im.view.Each(im.view.Primaries(), func(n *topology.Node) error {
		_, err := im.missingLibraries(n)
		return err
	})
}

// CopyFunctions loads those libraries on each primary, and returns their number. The source keeps them.
func (im *Import) CopyFunctions() (int, error) {
	if len(im.libraries) == 0 {
		return 0, nil
	}
	for _, n := range im.view.Primaries() { // in turn, because a target that shares its libraries needs only one load
		missing, err := im.missingLibraries(n)
		if err != nil {
			return 0, err
		}
		if len(missing) == 0 {
			continue
		}
		// One command loads all or none, and lets a function move from one library to another.
		payload := rdb.AppendFunctions(nil, missing, rdb.Options{Old: true})
		if _, err := n.Conn.Do("FUNCTION", "RESTORE", string(payload), "REPLACE"); err != nil {
			return 0, fmt.Errorf("cannot load the function libraries, which --no-functions leaves out: %w", err)
		}
	}
	return len(im.libraries), nil
}

func (im *Import) missingLibraries(n *topology.Node) (missing [][]byte, err error) {
	existing, err := n.Libraries()
	if err != nil {
		return nil, fmt.Errorf("the source has function libraries, which --no-functions leaves out: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(im.libraries)) {
		switch code, exists := existing[name]; {
		case code == im.libraries[name]:
		case exists && !im.o.Replace:
			return nil, fmt.Errorf("%s has another function library named %q: add --replace to overwrite it, or "+
				"--no-functions to leave the libraries out", n.Addr, name)
		default:
			missing = append(missing, []byte(im.libraries[name]))
		}
	}
	return missing, nil
}

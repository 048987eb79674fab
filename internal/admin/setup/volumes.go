package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// In a container, each node's folder is the mount point of a new volume. It exists, cannot be renamed, and belongs to root.

// isEmptyDir ignores the directory that a new file system has.
func isEmptyDir(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// fill writes a node's files into an empty folder. The configuration comes last, so that no node starts without the others.
func (w *writer) fill(name string, files []file) error {
	path := filepath.Join(w.dir, name)
	if err := os.Chmod(path, 0o700); err != nil {
		return err
	}
	data := filepath.Join(path, dataDir)
	if err := os.Mkdir(data, 0o700); err != nil {
		return err
	}
	w.created = append(w.created, data)
	conf := slices.IndexFunc(files, func(f file) bool { return f.name == confFile })
	for _, f := range slices.Concat(files[:conf], files[conf+1:], files[conf:conf+1]) {
		f.name = filepath.Join(name, f.name)
		if err := w.file(f); err != nil {
			return err
		}
	}
	return syncDir(path)
}

// giveToOwner makes the owner of the directory own the new files and the folders of these nodes, if root has written them.
// That user could otherwise neither start the nodes nor read the profile.
func (w *writer) giveToOwner(nodes []Node) error {
	if os.Geteuid() != 0 {
		return nil
	}
	root, err := os.OpenRoot(w.dir) // A link that the owner has placed there cannot lead outside.
	if err != nil {
		return err
	}
	defer root.Close()
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if owner.Uid == 0 {
		return nil
	}
	var names []string
	for _, path := range w.created {
		if filepath.Dir(path) == filepath.Clean(w.dir) {
			names = append(names, filepath.Base(path))
		}
	}
	for _, n := range nodes {
		for _, name := range []string{confFile, nodeKeyFile, nodeCertFile, caCertFile, dataDir, "."} {
			names = append(names, filepath.Join(n.Name(), name))
		}
		if token := filepath.Join(n.Name(), tokenFile); exists(filepath.Join(w.dir, token)) {
			names = append(names, token)
		}
	}
	for _, name := range names {
		err = errors.Join(err, root.Lchown(name, int(owner.Uid), int(owner.Gid)))
	}
	return err
}

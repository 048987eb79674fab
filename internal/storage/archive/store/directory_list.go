package store

import (
	"context"
	"errors"
	"iter"
	"os"
	"path"
	"slices"
	"strings"
)

// errEnough ends a walk early.
var errEnough = errors.New("the walk was stopped")

func (d *directory) List(ctx context.Context, prefix, after string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		root, err := d.openListing(ctx, prefix)
		if err == nil {
			defer root.Close()
			err = walk(ctx, root, prefix, after, func(o Object) bool { return yield(o, nil) })
		}
		if err != nil && err != errEnough {
			yield(Object{}, err)
		}
	}
}

func (d *directory) Folders(ctx context.Context, prefix string) ([]string, error) {
	root, err := d.openListing(ctx, prefix)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	found, err := children(root, prefix, "")
	if err != nil {
		return nil, err
	}
	var folders []string
	for _, child := range found {
		element, isFolder := strings.CutSuffix(child.Name[len(prefix):], "/")
		if !isFolder {
			continue
		}
		if full, err := hasObject(root, child.Name); err != nil {
			return nil, err
		} else if full {
			folders = append(folders, element)
		}
	}
	slices.Sort(folders)
	return folders, nil
}

func (d *directory) openListing(ctx context.Context, prefix string) (*os.Root, error) {
	if err := checkPrefix(prefix); err != nil {
		return nil, err
	}
	return d.open(ctx)
}

// walk inspects files only as it reaches them, because the catalog often reads just one page of a large folder.
func walk(ctx context.Context, root *os.Root, prefix, after string, visit func(Object) bool) error {
	var folders []string // "a/" waits for names such as "a.b"; the last one sorts first
	descend := func(before string) error {
		for n := len(folders); n > 0 && (before == "" || folders[n-1] < before); n-- {
			if err := walk(ctx, root, folders[n-1], after, visit); err != nil {
				return err
			}
			folders = folders[:n-1]
		}
		return ctx.Err()
	}
	err := scan(root, prefix, after, func(child Object) error {
		if err := descend(child.Name); err != nil {
			return err
		}
		if strings.HasSuffix(child.Name, "/") {
			folders = append(folders, child.Name)
		} else if !visit(child) {
			return errEnough
		}
		return nil
	})
	if err != nil {
		return err
	}
	return descend("")
}

// hasObject reports whether there is an object at any depth below folder.
func hasObject(root *os.Root, folder string) (bool, error) {
	err := scan(root, folder, "", func(child Object) error {
		if strings.HasSuffix(child.Name, "/") {
			if full, err := hasObject(root, child.Name); !full {
				return err
			}
		}
		return errEnough
	})
	if err == errEnough {
		return true, nil
	}
	return false, err
}

// children returns what scan visits, sorted.
func children(root *os.Root, prefix, after string) ([]Object, error) {
	var found []Object
	err := scan(root, prefix, after, func(child Object) error {
		found = append(found, child)
		return nil
	})
	slices.SortFunc(found, func(a, b Object) int { return strings.Compare(a.Name, b.Name) })
	return found, err
}

// scan visits those regular files and folders in the folder of prefix that a listing needs. The name of a folder
// ends with "/", so that it sorts where its objects do.
func scan(root *os.Root, prefix, after string, visit func(Object) error) error {
	folder, _ := path.Split(prefix)
	elements, err := readNames(root, folder)
	if err != nil && !isAbsent(err) {
		return err
	}
	slices.Sort(elements)
	for _, element := range elements {
		name := folder + element
		passed := name+"/" < after && !strings.HasPrefix(after, name+"/")
		// The root of a volume has a lost+found that only the superuser can read.
		if passed || !strings.HasPrefix(name, prefix) || !validName(name) || name == "lost+found" {
			continue
		}
		info, err := root.Lstat(name)
		switch {
		case isAbsent(err):
			continue
		case err != nil:
		case info.IsDir():
			err = visit(Object{Name: name + "/"})
		case info.Mode().IsRegular() && name > after:
			err = visit(Object{Name: name, Size: info.Size(), Modified: info.ModTime()})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func readNames(root *os.Root, folder string) ([]string, error) {
	file, err := openFolder(root, folder)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return file.Readdirnames(-1)
}

package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"clusternode/aof"
	"clusternode/internal/vfs"
	"clusternode/rdb"
)

const (
	aofSuffix      = ".aof"
	manifestSuffix = ".manifest"
	maxManifest    = 1 << 20

	// The directory of an import log, and its list of the RDB files that it replaces. See package appendonly.
	importLogSuffix = ".import-log"
	importLogList   = "supersedes"
)

var (
	// aofPart matches the files of an AOF directory.
	aofPart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(.+)\.\d+\.(base\.rdb|base\.aof|incr\.aof)$`) })
	// temporary matches the files that a server was still writing.
	temporary = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^temp-([a-z-]*[\d.]+\.rdb|.*\.(aof|manifest))$`) })
	// setAside matches the subdirectories in which a node keeps data that is no longer its own.
	setAside = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(retained.*|forgotten-.*|.*\.outdated)$`) })
)

// source is what --from names: RDB files, an AOF, or the AOF and the RDB file of one node.
type source struct {
	dumps  []dump
	aofs   []aofFiles
	others []string // subdirectories with data that is not read
}

// aofFiles is one AOF.
type aofFiles struct {
	path     string // of its manifest, or of its only file
	manifest *aof.Manifest
}

func singleAOF(path string) aofFiles {
	return aofFiles{path, &aof.Manifest{Base: &aof.File{Name: filepath.Base(path), Seq: 1, Kind: aof.KindBase}}}
}

func readManifest(path string) (aofFiles, error) {
	text, err := vfs.ReadFile(vfs.OS, path, maxManifest)
	if err != nil {
		return aofFiles{}, err
	}
	m, err := aof.ParseManifest(text)
	if err != nil {
		return aofFiles{}, fmt.Errorf("%s: %w", path, err)
	}
	return aofFiles{path, m}, nil
}

func (a aofFiles) lists(name string) bool {
	return slices.ContainsFunc(a.manifest.Files(), func(f aof.File) bool { return f.Name == name })
}

// findSource fails if from names only a part of a data set, or several that may contradict each other.
func findSource(from string) (source, error) {
	info, err := os.Stat(from)
	if err != nil {
		return source{}, err
	}
	if !info.IsDir() {
		return fileSource(from)
	}
	src, err := dirSource(from)
	if err != nil {
		return src, err
	}
	var paths []string
	for _, a := range src.aofs {
		paths = append(paths, a.path)
	}
	for _, d := range src.dumps {
		paths = append(paths, d.name)
	}
	switch {
	case len(paths) == 0 && len(src.others) > 0:
		return src, fmt.Errorf("%s has no data files of its own. Specify one of these with --from: %s", from, SomeOf(src.others))
	case len(paths) == 0:
		return src, fmt.Errorf("%s contains no *%s files and no AOF", from, dumpSuffix)
	case len(src.aofs) > 1, len(src.aofs) == 1 && len(src.dumps) > 1:
		return src, fmt.Errorf("%s contains several data sets. Specify one of these with --from: %s", from, SomeOf(paths))
	}
	return src, nil
}

func fileSource(path string) (source, error) {
	if strings.HasSuffix(path, manifestSuffix) {
		a, err := readManifest(path)
		return source{aofs: []aofFiles{a}}, err
	}
	// After an upgrade from Redis 6, the base file has the name of the whole AOF.
	if _, err := os.Stat(aof.ManifestName(path)); err == nil || aofPart().MatchString(path) {
		return source{}, fmt.Errorf("%s is only one part of an AOF. Specify its directory with --from. "+
			"To restore this part alone, copy it to a name such as part%s", path, filepath.Ext(path))
	}
	if strings.HasSuffix(path, aofSuffix) || !strings.HasSuffix(path, dumpSuffix) && looksLikeAOF(path) {
		return source{aofs: []aofFiles{singleAOF(path)}}, nil
	}
	return source{dumps: []dump{{name: path, entry: entryOf(path)}}}, nil
}

func dirSource(dir string) (src source, err error) {
	names, err := vfs.OS.List(dir)
	if err != nil {
		return src, err
	}
	if slices.Contains(names, IndexName) {
		for _, name := range names {
			if strings.HasSuffix(name, dumpSuffix) {
				src.dumps = append(src.dumps, dump{name: filepath.Join(dir, name)})
			}
		}
		return src, useIndex(dir, src.dumps)
	}
	own, err := manifestsIn(dir)
	if err != nil {
		return src, err
	}
	src.aofs = slices.Clone(own)
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		isDir := err == nil && info.IsDir()
		switch {
		case isDir && (setAside().MatchString(name) || BackupAt(path) != "" || IsArchiveDir(path)):
			src.others = append(src.others, path)
		case isDir && strings.HasSuffix(name, importLogSuffix):
			if err := src.addImportLog(path); err != nil {
				return src, err
			}
		case isDir:
			found, err := manifestsIn(path)
			if err != nil && !(name == "lost+found" && errors.Is(err, fs.ErrPermission)) {
				return src, err
			}
			src.aofs = append(src.aofs, found...)
		case temporary().MatchString(name), aofPart().MatchString(name):
		case slices.ContainsFunc(own, func(a aofFiles) bool { return a.lists(name) }):
		case strings.HasSuffix(name, aofSuffix):
			src.aofs = append(src.aofs, singleAOF(path))
		case strings.HasSuffix(name, dumpSuffix):
			src.dumps = append(src.dumps, dump{name: path})
		}
	}
	return src, nil
}

// addImportLog adds the AOF in the directory of an import log, if a start of the node would load it.
func (src *source) addImportLog(dir string) error {
	list, dump := filepath.Join(dir, importLogList), strings.TrimSuffix(dir, importLogSuffix)
	newer, err := vfs.ListsFingerprint(vfs.OS, list, dump)
	switch {
	case errors.Is(err, fs.ErrNotExist): // the node has never relied on it
		return nil
	case err != nil:
		return err
	case !newer:
		src.others = append(src.others, dir)
		return nil
	}
	log, err := dirSource(dir)
	src.aofs = append(src.aofs, log.aofs...)
	return err
}

// manifestsIn returns the multi-part AOFs of a directory.
func manifestsIn(dir string) (found []aofFiles, err error) {
	names, err := vfs.OS.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		switch part := aofPart().FindStringSubmatch(name); {
		case temporary().MatchString(name):
		case part != nil && !slices.Contains(names, aof.ManifestName(part[1])):
			return nil, fmt.Errorf("%s is part of an AOF whose manifest is missing: copy %s into that directory, or specify an RDB file with --from",
				filepath.Join(dir, name), aof.ManifestName(part[1]))
		case strings.HasSuffix(name, manifestSuffix):
			a, err := readManifest(filepath.Join(dir, name))
			if err != nil {
				return nil, err
			}
			found = append(found, a)
		}
	}
	return found, nil
}

// looksLikeAOF judges a file by its beginning. An error is reported when the file is read.
func looksLikeAOF(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	aux := auxFields(vfs.OS, path)
	return hasCommandAt(file, 0) || aux["aof-preamble"] == "1" || aux["aof-base"] == "1"
}

// hasCommandAt reports whether a command or an annotation of an AOF begins at an offset.
func hasCommandAt(file io.ReaderAt, offset int64) bool {
	var first [1]byte
	n, _ := file.ReadAt(first[:], offset) // The end of the file is no command.
	return n == 1 && (first[0] == '*' || first[0] == '#')
}

// auxFields returns the AUX fields at the start of an RDB file, as far as they are readable.
func auxFields(files vfs.FS, path string) map[string]string {
	fields := map[string]string{}
	file, err := files.Open(path)
	if err != nil {
		return fields
	}
	defer file.Close()
	const maxHeader = 64 << 10
	for r := rdb.NewFileReader(io.LimitReader(file, maxHeader)); ; {
		it, err := r.Next()
		if err != nil || it.Kind != rdb.ItemAux {
			return fields
		}
		fields[string(it.Name)] = string(it.Text)
	}
}

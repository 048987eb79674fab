package filecheck

import (
	"fmt"
	"os"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
)

// RDBPath validates an RDB file, a backup, or the RDB files of a directory, and reports whether they are valid and
// have only supported types. For other data, its report says which command checks that. The error is that of opening a file.
func RDBPath(path string, report func(line string)) (valid bool, err error) {
	if dir := backup.BackupAt(path); dir != "" {
		return checkBackup(dir, report)
	}
	if refuseArchive(path, report) {
		return false, nil
	}
	if !isDir(path) {
		valid, err = checkRDBFile(path, report)
		if err == nil && !valid && isRegular(path) && backup.IsAOF(path) {
			advise(report, "This looks like a file of an AOF.", "check-aof", path)
		}
		return valid, err
	}
	files, ok := listDataFiles(path, report)
	if !ok {
		return false, nil
	}
	valid, err = checkRDBFiles(files.RDBs, report)
	for _, aof := range files.AOFs {
		advise(report, path+" has an AOF, which was not checked.", "check-aof", aof)
	}
	return valid && len(files.RDBs) > 0, err
}

func checkBackup(dir string, report func(line string)) (valid bool, err error) {
	files, _ := backup.ListDataFiles(dir) // VerifyFiles has the same error.
	if valid, err = checkRDBFiles(files.RDBs, report); err != nil {
		return false, err
	}
	if err := backup.VerifyFiles(dir); err != nil {
		report(safetext.Line("The backup is not valid: " + err.Error()))
		return false, nil
	}
	if valid {
		report(safetext.Line(fmt.Sprintf("The backup in %s is valid: %s, as %s records", dir, errtext.Count(len(files.RDBs), "RDB file"), backup.IndexName)))
	}
	return valid, nil
}

func checkRDBFiles(paths []string, report func(line string)) (valid bool, err error) {
	var failed []string
	for _, path := range paths {
		ok, err := checkRDBFile(path, report)
		if err != nil {
			return false, err
		}
		if !ok {
			failed = append(failed, path)
		}
	}
	if len(failed) > 0 {
		report(safetext.Line("The check failed for " + backup.SomeOf(failed)))
	}
	return len(failed) == 0, nil
}

func checkRDBFile(path string, report func(line string)) (valid bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	r := RDB(path, f, report)
	return r.Valid && r.Unsupported == 0, nil
}

// locateAOF returns the file to check for a path, which may be a directory. If there is none, it reports why.
func locateAOF(path string, report func(line string)) (file string, ok bool) {
	if dir := backup.BackupAt(path); dir != "" { // --fix would empty backup.json
		advise(report, dir+" is a backup, which has no AOF.", "check-rdb", dir)
		return "", false
	}
	if refuseArchive(path, report) {
		return "", false
	}
	if !isDir(path) {
		return path, true
	}
	files, ok := listDataFiles(path, report)
	switch {
	case !ok:
		return "", false
	case len(files.AOFs) == 1:
		return files.AOFs[0], true
	case len(files.AOFs) == 0:
		advise(report, path+" has only RDB files.", "check-rdb", path)
	default:
		report(safetext.Line(path + " has several AOFs. Specify one of these: " + backup.SomeOf(files.AOFs)))
	}
	return "", false
}

// refuseArchive reports whether path is an archive or a part of one, whose objects are neither RDB files nor AOFs.
func refuseArchive(path string, report func(line string)) bool {
	switch archive := backup.ArchiveAround(path); archive {
	case "":
		return false
	case path:
		advise(report, path+" is an archive.", "cluster", "archive", archive, "verify")
	default:
		advise(report, path+" is a part of an archive.", "cluster", "archive", archive, "verify")
	}
	return true
}

// listDataFiles reports a directory without any.
func listDataFiles(dir string, report func(line string)) (files backup.DataFiles, ok bool) {
	files, err := backup.ListDataFiles(dir)
	switch {
	case err != nil:
		report(safetext.Line(err.Error()))
	case len(files.RDBs)+len(files.AOFs) > 0:
		return files, true
	case len(files.Others) > 0:
		report(safetext.Line(dir + " has no data files of its own. Specify one of these: " + backup.SomeOf(files.Others)))
	default:
		report(safetext.Line(dir + " is a directory without RDB files or an AOF"))
	}
	return files, false
}

// advise reports a finding, and the arguments of the clusternode command that fits it.
func advise(report func(line string), finding string, args ...string) {
	report(safetext.Line(finding + " To check it, run:"))
	report(safetext.Line(topology.CommandIndent + topology.ShellCommand(append([]string{"clusternode"}, args...))))
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// isRegular is false for a pipe, which cannot be read twice.
func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

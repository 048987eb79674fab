package redislog

import (
	"os"
	"runtime/debug"
)

// LogCrashes decides whether the Go runtime appends its report of a crash to the log file. The report always goes
// to standard error too, which a daemon discards. The setting affects the whole process.
func (l *Logger) LogCrashes(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.crashes = on
	if l.file == "" {
		return
	}
	f, err := l.openFile()
	if err != nil {
		f = nil // the next line tries again
	}
	defer f.Close()
	l.directCrashes(f)
}

// directCrashes makes f, which may be nil, the file for crash reports. A crashing process cannot open a file,
// so each line of the log renews it, in case the log was rotated. The caller holds l.mu.
func (l *Logger) directCrashes(f *os.File) {
	if !l.crashes || f != nil && isStderr(f) {
		f = nil
	}
	_ = debug.SetCrashOutput(f, debug.CrashOptions{}) // without a free descriptor, the previous file stays
}

func isStderr(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	stderr, err := os.Stderr.Stat()
	return err == nil && os.SameFile(info, stderr)
}

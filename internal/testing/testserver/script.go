package testserver

import (
	"os"
	"syscall"
)

// WriteScript writes an executable file that can be started at once.
//
// With os.WriteFile alone, a process that another goroutine forks can inherit the open file. Until that process calls
// exec, starting the script fails with ETXTBSY.
func WriteScript(path, text string) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o755)
}

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
)

// DamageTargets are patterns for the files of a dir without which a node cannot start. Only voters have the last one.
var DamageTargets = []string{
	"appendonlydir/*.incr.aof", "appendonlydir/*.base.rdb", "appendonlydir/*.manifest", "nodes.conf", "nodes.conf.raft",
}

// DamageFile changes the byte in the middle of the largest file that matches a pattern. The node must be stopped.
func DamageFile(dir, pattern string) error {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		return err
	}
	var largest string
	var content []byte
	for _, path := range paths {
		if text, err := os.ReadFile(path); err == nil && len(text) > len(content) {
			largest, content = path, text
		}
	}
	if largest == "" {
		return fmt.Errorf("no file in %s with content matches %s", dir, pattern)
	}
	content[len(content)/2] ^= 0x55
	return os.WriteFile(largest, content, 0o600)
}

// DamageVolume is DamageFile for a stopped node of a fleet.
func (f *Fleet) DamageVolume(pod int, pattern string) {
	f.c.t.Helper()
	f.c.must(DamageFile(f.volume(pod), pattern))
	f.c.tell("pod-%d has a damaged byte in %s", pod, pattern)
}

//go:build unix

package gossip

import (
	"fmt"
	"hash/fnv"
	"os"

	"golang.org/x/sys/unix"
)

// lockFile takes the lock, which the system releases when the process ends.
func lockFile(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// lockID is cluster.Config.Lock for a locked file, which may be nil. While a file is open, no other file has its device
// and inode numbers under the same running kernel. Containers share the boot ID of their host. Only Linux has one.
func lockID(f *os.File) uint64 {
	kernel, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	var stat unix.Stat_t
	if f == nil || err != nil || len(kernel) == 0 || unix.Fstat(int(f.Fd()), &stat) != nil {
		return 0
	}
	h := fnv.New64a()
	fmt.Fprintln(h, string(kernel), stat.Dev, stat.Ino)
	return h.Sum64()
}

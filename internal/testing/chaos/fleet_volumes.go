package chaos

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"clusternode/internal/testing/testserver"
)

// A node's volume is its dir. Its log is outside the volume, so it survives every fault.
func volumeIn(dir string) string { return filepath.Join(dir, "data") }

func (f *Fleet) volume(pod int) string { return volumeIn(f.dir(pod)) }

// MountVolume gives a node that has never run a small file system of its own, which FillVolume can fill.
func (f *Fleet) MountVolume(pod int) { f.c.mountVolume(f.volume(pod)) }

func (c *Cluster) mountVolume(volume string) {
	c.must(os.MkdirAll(volume, 0o755))
	c.must(tool("", "mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", volume))
	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.must(os.CopyFS(volume+".final", os.DirFS(volume)))
		}
		c.must(tool("", "umount", "--lazy", volume))
	})
}

// FillVolume uses up the space of a volume that MountVolume has made, until free is called.
func (f *Fleet) FillVolume(pod int) (free func()) { return f.c.fillVolume(f.volume(pod)) }

func (c *Cluster) fillVolume(volume string) (free func()) {
	filler, owner := filepath.Join(volume, "filler"), filepath.Base(filepath.Dir(volume))
	if err := os.WriteFile(filler, make([]byte, 33<<20), 0o644); !errors.Is(err, syscall.ENOSPC) {
		c.t.Fatalf("the volume of %s did not fill up: %v", owner, err)
	}
	c.tell("the volume of %s is full", owner)
	return func() { c.must(os.Remove(filler)) }
}

// LoseVolume deletes the files of a stopped node.
func (f *Fleet) LoseVolume(pod int) {
	entries, err := os.ReadDir(f.volume(pod))
	f.c.must(err)
	for _, e := range entries {
		f.c.must(os.RemoveAll(filepath.Join(f.volume(pod), e.Name())))
	}
}

// SnapshotVolume makes a point-in-time copy of a running node's volume.
func (f *Fleet) SnapshotVolume(pod int) (snapshot string) {
	snapshot, err := os.MkdirTemp(f.dir(pod), "snapshot-")
	f.c.must(err)
	s := f.pods[pod]
	f.c.must(s.Signal(syscall.SIGSTOP))
	f.c.until("stop of all threads", func() string {
		threads, _ := filepath.Glob("/proc/" + strconv.Itoa(s.PID()) + "/task/*/stat") // the pattern is valid
		for _, thread := range threads {
			if stat, err := os.ReadFile(thread); err == nil && !strings.Contains(string(stat), ") T ") {
				return string(stat)
			}
		}
		return ""
	})
	f.c.must(os.CopyFS(volumeIn(snapshot), os.DirFS(f.volume(pod))))
	f.c.must(s.Signal(syscall.SIGCONT))
	return snapshot
}

// RestoreVolume replaces the files of a stopped node with a snapshot.
func (f *Fleet) RestoreVolume(pod int, snapshot string) {
	f.LoseVolume(pod)
	f.c.must(os.CopyFS(f.volume(pod), os.DirFS(volumeIn(snapshot))))
}

// Clone starts copies of running nodes, with the same configuration, on new addresses that are not in DNS.
func (f *Fleet) Clone(pods ...int) (kill func()) {
	var snapshots []string
	for _, pod := range pods {
		snapshots = append(snapshots, f.SnapshotVolume(pod))
	}
	var clones []*testserver.Server
	for i, pod := range pods {
		h, err := newHost()
		f.c.must(err)
		clones = append(clones, f.launch(pod, snapshots[i], h))
		f.c.tell("a clone of pod-%d starts at %s", pod, h.addr)
	}
	return func() {
		for _, clone := range clones {
			clone.Crash()
		}
	}
}

package server

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"clusternode/internal/command/core"
)

var _ core.BulkSender = (*worker)(nil)

// SendBulk implements core.BulkSender. It writes the worker's replies and a long value straight
// from the keyspace to the socket, without blocking, and copies only what the socket does not take.
// It declines whenever flush might do anything but send.
func (w *worker) SendBulk(header, value []byte) bool {
	c := w.current
	if w.l == nil || c == nil || w.cx.C != &c.Client || w.cx.W != &w.w || w.scripts.run.running() || w.inGate ||
		c.Has(oneByOne) || c.tls != nil || c.proxy.pipe != nil || c.closing || c.unread() > 0 {
		return false
	}
	k, ok := c.tr.(*sock)
	if !ok || w.cx.Effects.Any() || w.s.repl.Commits.Synchronous() || w.holds(c) || c.losses != w.s.repl.Commits.Losses() || c.missedFsync() || w.lease.needed && w.tick() >= w.lease.until {
		return false
	}
	total := len(w.w.Buf) + len(header) + len(value) + len(crlf)
	if total+len(c.later) >= w.s.outputRoom(c.outputClass(), !c.Has(sparedFlags)).Bytes || c.overflowed() {
		return false
	}
	w.l.published.behind.Store(len(w.s.loops) > 1)
	w.w.Buf = append(w.w.Buf, header...)
	parts := [3][]byte{w.w.Buf, value, crlf}
	if k.writeParts(&parts) != nil {
		c.closing = true
	} else {
		for _, rest := range parts {
			c.out.AddCopy(rest)
		}
	}
	w.sentDirectly += total
	c.netOut += int64(total)
	w.meter.stats.NetOut += int64(total)
	w.meter.stats.Writes++
	c.active = w.last
	w.w.Buf, w.mark = w.w.Buf[:0], 0
	w.checkOutput(c)
	return true
}

var (
	_    core.BulkSender = (*worker)(nil)
	crlf                 = []byte("\r\n")
)

// maxDirectWrite bounds one system call of writeParts, which cannot be preempted, to less than a
// millisecond. Smaller writes cost more packets and more wakeups of the client.
const maxDirectWrite = 2 << 20

// writeParts writes until the socket is full, and leaves in parts what was not written.
func (k *sock) writeParts(parts *[3][]byte) error {
	for {
		var vec [len(parts)]unix.Iovec
		count, size := 0, 0
		for _, p := range parts {
			if n := min(len(p), maxDirectWrite-size); n > 0 {
				vec[count].Base = &p[0]
				vec[count].SetLen(n)
				count, size = count+1, size+n
			}
		}
		if count == 0 {
			return nil
		}
		n, _, errno := syscall.RawSyscall(unix.SYS_WRITEV, uintptr(k.sysfd), uintptr(unsafe.Pointer(&vec[0])), uintptr(count))
		switch {
		case errno == unix.EAGAIN || errno == unix.EINTR:
			return nil
		case errno != 0:
			return errno
		}
		for i, left := 0, int(n); left > 0; i++ {
			sent := min(left, len(parts[i]))
			parts[i], left = parts[i][sent:], left-sent
		}
	}
}

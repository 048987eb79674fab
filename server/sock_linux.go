package server

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxRawIO bounds a raw system call, which cannot be preempted; but see maxDirectWrite.
const maxRawIO = 256 << 10

// sock is the transport of a connection on a loop.
type sock struct {
	conn
	l        *loop
	sysfd    int // -1 if the connection has a pipe
	index    int32
	gen      uint32
	written  int32   // bytes at the start of out that writeGroup has sent
	writable bool    // EPOLLOUT is armed
	wet      bool    // in l.wet
	bulky    bool    // its last input was too long for readGroup
	long     bool    // the next read is probably the start of a long request
	moved    *stream // its new transport after it has left the loop, or nil
}

// longReads is how many more reads a long request gets in one round. Finishing it at once
// keeps its buffer in the cache, and frees the buffer for the next client.
const longReads = 8

// read reads from the socket once, or several times during a long request.
func (l *loop) read(k *sock) {
	c := &k.conn
	for i := 0; l.readOnce(k) && i < longReads && c.inLongRequest() && !c.receives(); i++ {
	}
}

// readOnce reads and processes input, and reports whether the socket may have more. A long request is
// read directly into its query buffer.
func (l *loop) readOnce(k *sock) (more bool) {
	c := &k.conn
	if c.tls != nil {
		return l.readTLS(k)
	}
	if c.inLongRequest() {
		k.long = c.parser.Need() > readChunk && c.parser.Need() < inputStep
		dst := l.w.inputRoom(c)
		dst = dst[:min(len(dst), maxRawIO)]
		n := l.rawRead(k, dst)
		if n > 0 {
			c.in = c.in[:len(c.in)+n]
			c.active = l.w.tick()
			l.w.meter.countInput(c, n)
			l.w.pump(c)
			l.w.checkQuery(c)
		}
		return n == len(dst)
	}
	buf := l.buf
	if k.long { // read little, because it has to be copied to the query buffer
		buf, k.long = buf[:smallInput+inputSlack], false
	}
	n := l.rawRead(k, buf)
	k.bulky = len(c.in)+n >= groupedInput
	if n > 0 {
		l.w.feed(c, buf[:n])
	}
	return n == len(buf)
}

// rawRead reads without notifying the Go scheduler. The socket is ready, so the call does not block.
// It returns 0 if there is no input or the connection has ended. recvfrom and sendto skip the kernel's
// file layer, which read and write pass through.
func (l *loop) rawRead(k *sock, dst []byte) int {
	n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, uintptr(k.sysfd), uintptr(unsafe.Pointer(unsafe.SliceData(dst))), uintptr(len(dst)), 0, 0, 0)
	switch {
	case errno == unix.EAGAIN || errno == unix.EINTR:
		return 0
	case errno != 0:
		l.w.hangUp(&k.conn)
		return 0
	case n == 0:
		l.w.inputEnds(&k.conn)
	}
	return int(n)
}

// send implements transport.
func (k *sock) send(b []byte) (int, error) {
	if n := int(k.written); n > 0 {
		k.written = 0
		return n, nil
	}
	if p := k.proxy.pipe; p != nil {
		return p.Write(b)
	}
	if k.tls != nil {
		return k.tls.Send(k.write, b)
	}
	return k.write(b)
}

// write writes to the socket until it is full.
func (k *sock) write(b []byte) (int, error) {
	sent := 0
	for sent < len(b) {
		part := b[sent:min(len(b), sent+maxRawIO)]
		n, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(k.sysfd), uintptr(unsafe.Pointer(unsafe.SliceData(part))), uintptr(len(part)), unix.MSG_NOSIGNAL, 0, 0)
		switch {
		case errno == unix.EAGAIN || errno == unix.EINTR:
			return sent, nil
		case errno != 0:
			return sent, errno
		}
		sent += int(n)
	}
	return sent, nil
}

func (k *sock) owner() connOwner { return k.l }
func (k *sock) fd() int          { return k.sysfd }

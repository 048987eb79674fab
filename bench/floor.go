//go:build linux

package main

import (
	"bytes"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// startFloor starts this program as a floorServer for a plan whose requests all have the same length.
func (c *config) startFloor(plan load.Plan, reply string) (*running, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	request := plan.Fill.Fill(nil, 1, rand.New(rand.NewPCG(0, 0)))
	ct := contender{bin: testserver.Binary{Name: floorName, Path: self}, cpus: c.cpus}
	s, err := ct.launch(testserver.Options{Verb: floorName, Args: []string{"--request-size", strconv.Itoa(len(request)), "--reply", reply}})
	return &running{Server: s}, err
}

// floorServer shows what the sockets alone cost a server with one epoll loop. It stores nothing and parses nothing: it
// counts bytes, and sends a fixed reply for each requestSize of them.
type floorServer struct {
	requestSize int
	reply       []byte

	listener, epoll int
	input           []byte // shared by all connections
	replies         []byte // copies of reply
	unanswered      []int  // bytes, by descriptor
}

// runFloor is the main function of the floor's process.
func runFloor(args []string) error {
	flags := flag.NewFlagSet(floorName, flag.ExitOnError)
	port := flags.Int("port", 0, "port on 127.0.0.1")
	size := flags.Int("request-size", 0, "bytes per request")
	reply := flags.String("reply", "", "the reply to each request")
	flags.String("dir", "", "ignored")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *size < 1 || *reply == "" {
		return errors.New("the floor needs -request-size and -reply")
	}
	runtime.GOMAXPROCS(1)
	f := &floorServer{requestSize: *size, reply: []byte(*reply), input: make([]byte, max(*size, 64<<10))}
	if err := f.listen(*port); err != nil {
		return err
	}
	return f.serve()
}

func (f *floorServer) listen(port int) (err error) {
	if f.epoll, err = unix.EpollCreate1(0); err != nil {
		return err
	}
	if f.listener, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0); err != nil {
		return err
	}
	err = errors.Join(
		unix.SetsockoptInt(f.listener, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.SetsockoptInt(f.listener, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1), // connections inherit it
		unix.Bind(f.listener, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}))
	if err != nil {
		return err
	}
	return errors.Join(unix.Listen(f.listener, unix.SOMAXCONN), f.watch(f.listener))
}

func (f *floorServer) watch(fd int) error {
	for len(f.unanswered) <= fd {
		f.unanswered = append(f.unanswered, 0)
	}
	return unix.EpollCtl(f.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// serve reads all ready connections before it answers any, so that the client is woken less often.
func (f *floorServer) serve() error {
	events := make([]unix.EpollEvent, 1024)
	for {
		n, err := f.wait(events)
		if err != nil {
			return err
		}
		for _, ev := range events[:n] {
			if int(ev.Fd) != f.listener {
				f.receive(int(ev.Fd))
			} else if err := f.accept(); err != nil {
				return err
			}
		}
		for _, ev := range events[:n] {
			f.answer(int(ev.Fd))
		}
	}
}

// wait bypasses the Go scheduler. The runtime interrupts such a call after 10 ms; an ordinary call then lets it sleep.
func (f *floorServer) wait(events []unix.EpollEvent) (int, error) {
	const forever = ^uintptr(0)
	ready, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(f.epoll), uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), forever, 0, 0)
	if errno == 0 {
		return int(ready), nil
	}
	n, err := unix.EpollWait(f.epoll, events, -1)
	if err == unix.EINTR {
		return 0, nil
	}
	return n, err
}

func (f *floorServer) accept() error {
	fd, _, err := unix.Accept(f.listener)
	if err != nil {
		return err
	}
	return f.watch(fd)
}

func (f *floorServer) receive(fd int) {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(&f.input[0])), uintptr(len(f.input)), unix.MSG_DONTWAIT, 0, 0)
	switch {
	case errno == unix.EAGAIN:
	case errno != 0 || n == 0:
		f.unanswered[fd] = 0
		unix.Close(fd)
	case string(f.input[:n]) == "*1\r\n$4\r\nPING\r\n": // testserver.Launch waits for this
		sendAll(fd, []byte("+PONG\r\n"))
	default:
		f.unanswered[fd] += int(n)
	}
}

func (f *floorServer) answer(fd int) {
	requests := f.unanswered[fd] / f.requestSize
	f.unanswered[fd] %= f.requestSize
	size := requests * len(f.reply)
	if len(f.replies) < size {
		f.replies = bytes.Repeat(f.reply, requests)
	}
	sendAll(fd, f.replies[:size])
}

// sendAll writes to a blocking socket. After an error, the next receive closes it.
func sendAll(fd int, data []byte) {
	for len(data) > 0 {
		n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)), unix.MSG_NOSIGNAL, 0, 0)
		if errno == 0 {
			data = data[n:]
		} else if errno != unix.EINTR {
			return
		}
	}
}

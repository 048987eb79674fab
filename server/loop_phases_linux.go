package server

import (
	"fmt"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx/reactor"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/redislog"
	"clusternode/keyspace"
	"clusternode/resp"
)

// A system call displaces the server's code and branch history from the CPU, and the commands of
// different clients wait for memory one after the other. A busy loop therefore works in phases: it
// reads many sockets, prefetches their keys together, runs their commands, and writes their replies.

// groupedInput is how much is read from each socket of a group. It is not a power of two, so that the
// inputs start in different cache sets.
const groupedInput = 2<<10 + 64

// phases is a loop's state for reading and writing sockets in groups. Input stays here until it has
// run, because a script may keep the goroutine that read it (handOff).
type phases struct {
	io reactor.Batcher

	readers [reactor.MaxBatch]*sock
	reads   [reactor.MaxBatch]reactor.Transfer
	next, n int // reads[next:n] have not run
	buffers *[reactor.MaxBatch][groupedInput]byte
	keys    [reactor.MaxBatch]keyspace.Hint

	writers [reactor.MaxBatch]*sock
	writes  [reactor.MaxBatch]reactor.Transfer
}

// useRings applies the io-uring directive to loops that have not started.
func useRings(loops []*loop, mode string, log *redislog.Logger) error {
	if mode == "no" {
		return nil
	}
	if mode == "auto" && reactor.MayHaveSeccompFilter() {
		log.Notice("io_uring is not used, because a seccomp filter may forbid it. If it is permitted, set io-uring to yes.")
		return nil
	}
	for i, l := range loops {
		if err := l.phases.io.UseRing(); err != nil {
			if mode == "yes" {
				return fmt.Errorf("io_uring is not available: %w; set io-uring to auto or no", err)
			}
			log.Notice("io_uring is not used by %d of %d event loops: %v", len(loops)-i, len(loops), err)
			break
		}
	}
	return nil
}

func (p *phases) hasInput() bool { return p.next < p.n }

// readGroup reads the sockets of the first events, and reports whether there were any. It stops at an
// event that brings anything but new commands, so events keep their order. A connection of the group
// cannot leave the loop, or get other input, before its commands run.
func (l *loop) readGroup(events []unix.EpollEvent) bool {
	p := &l.phases
	p.next, p.n = 0, 0
	for _, ev := range events[:min(len(events), reactor.MaxBatch)] {
		if ev.Events != unix.EPOLLIN || ev.Fd >= indexListener {
			break
		}
		k := l.conns[ev.Fd]
		if k == nil || k.gen != uint32(ev.Pad) {
			break
		}
		betweenCommands := k.parked == notParked && len(k.in) == 0 && !k.ended
		if !betweenCommands || k.tls != nil || k.bulky {
			break
		}
		if p.buffers == nil {
			p.buffers = new([reactor.MaxBatch][groupedInput]byte)
		}
		p.readers[p.n] = k
		p.reads[p.n].FD, p.reads[p.n].Buf = k.sysfd, p.buffers[p.n][:]
		p.n++
	}
	p.io.Read(p.reads[:p.n])
	if p.n < 2 {
		return p.n > 0
	}
	// The first argument is taken for the key, because a wrong guess costs less than looking up the command.
	ks, keys := l.s.ks, 0
	for i, k := range p.readers[:p.n] {
		if key := resp.PeekArgument(p.buffers[i][:p.reads[i].N]); key != nil {
			h := &p.keys[keys]
			h.DB, h.Slot, h.Hash = k.DB, l.s.env.Pinning.Of(k.DB, key), ks.Hash(key)
			ks.WarmSlot(h.DB, h.Slot)
			keys++
		}
	}
	ks.WarmKeys(p.keys[:keys])
	return true
}

// serveGrouped runs the next input of the group.
func (l *loop) serveGrouped() {
	p := &l.phases
	k, data := p.readers[p.next], p.reads[p.next].Buf[:p.reads[p.next].N]
	p.readers[p.next], p.reads[p.next].Buf = nil, nil
	p.next++
	if k.closed {
		return
	}
	l.since.Store(l.w.last)
	if len(data) == groupedInput { // read on, so that a pipeline runs in one piece
		k.bulky = true
		rest := &p.writes[0]
		rest.FD, rest.Buf = k.sysfd, l.buf[copy(l.buf, data):]
		p.io.Read(p.writes[:1])
		data = l.buf[:groupedInput+rest.N]
	}
	if len(data) > 0 {
		l.w.feed(&k.conn, data)
	} else {
		l.read(k)
	}
	l.settle(k)
}

// writeGroup writes the short outputs of up to reactor.MaxBatch sockets. It leaves the rest to drain:
// the bookkeeping, other output and errors.
func (p *phases) writeGroup(socks []*sock) {
	n := 0
	for _, k := range socks {
		plainSocket := !k.closed && k.tls == nil && k.sysfd >= 0
		if b := k.out.First(); plainSocket && len(b) > 0 && len(b) <= sendq.MinChunk {
			p.writers[n] = k
			p.writes[n].FD, p.writes[n].Buf = k.sysfd, b
			n++
		}
	}
	p.io.Write(p.writes[:n])
	for i, k := range p.writers[:n] {
		k.written = int32(p.writes[i].N)
	}
	clear(p.writers[:n])
	clear(p.writes[:n])
}

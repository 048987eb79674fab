package server

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/activity"
	"clusternode/keyspace"
	"clusternode/replication"
)

// The payload of a RESTORE may have hundreds of megabytes. Bytes that wait for the end of their
// command are copied when their buffer grows, and the value would be made of them with its slot
// locked. So a connection on a loop that sends such a payload goes on with goroutines, and there
// the value is made while the payload comes: beside the keys, a piece at a time. The command is
// then like any other, with an empty payload, and finds the value in Client.Received.

// longPayload is the length from which on that is done, bytes.
const longPayload = 1 << 20

// receives reports whether what comes is such a payload.
func (c *conn) receives() bool {
	before, _, from, to := c.parser.Open()
	if to-from < longPayload || before != 3 || c.parked != notParked || c.closing || c.scope.forwarded || c.Has(core.ClientMulti|core.ClientImports) {
		return false
	}
	args := [][]byte{c.parser.Arg(c.in, 0), c.parser.Arg(c.in, 1)}
	spec := c.s.env.Table.Lookup(args[0])
	return spec != nil && (spec.Name == "restore" || spec.Name == "restore-asking") && c.scope.permits(spec, args, c.DB)
}

// mayLeave reports whether a client can go on with goroutines: it has nothing that belongs to
// its loop.
func (c *conn) mayLeave() bool {
	return !c.Has(oneByOne&^core.ClientAsking) && !c.Has(core.ClientTracks) && c.unread() == 0 &&
		len(c.later) == 0 && len(c.watch.keys) == 0 && !c.subs.Joined()
}

// arrival is a payload on its way. Who reads it has entered the keyspace, and leaves it while
// nothing comes.
type arrival struct {
	k    *stream
	x    *keyspace.Executor
	have []byte           // came with the beginning of the command
	n    int              // bytes read otherwise
	copy *replication.Run // for replicas; nil: there are none
}

func (a *arrival) Read(b []byte) (int, error) {
	a.x.Leave()
	defer a.x.Enter()
	var n int
	var err error
	if len(a.have) > 0 {
		n = copy(b, a.have)
		a.have = a.have[n:]
	} else {
		a.k.expectInput()
		n, err = a.k.input.Read(b)
		a.n += n
	}
	if a.copy != nil {
		_, _ = a.copy.Write(b[:n]) // never fails
	}
	return n, err
}

// receive makes a value of the payload that comes. Nobody else reads from the connection.
func (k *stream) receive() {
	k.mu.Lock()
	_, line, from, to := k.parser.Open()
	key, db := bytes.Clone(k.parser.Arg(k.in, 1)), k.DB
	a := &arrival{k: k, x: k.s.ks.NewExecutor("receive"), have: k.in[from:]}
	k.in = append(bytes.Clone(k.in[:line]), "$0\r\n"...)
	k.parser.Reset()
	k.mu.Unlock()
	if k.s.repl.feedsReplicas() {
		a.copy = k.s.repl.Stream.NewRun()
	}

	a.x.Enter()
	var value *core.Received
	var err error
	activity.File(func() { value, err = k.s.env.Receive(k.s.ks, db, key, a, int64(to-from)) })
	a.x.Leave()
	a.x.Close()
	if a.copy != nil {
		if err == nil {
			value.Copy = a.copy
		} else {
			a.copy.Close()
		}
	}
	k.mu.Lock()
	k.Received = value
	k.mu.Unlock()
	k.drive(func(w *worker) {
		w.meter.countInput(&k.conn, a.n)
		k.active = w.last
		if err != nil {
			w.inputEnds(&k.conn)
		}
	})
}

// dropReceived frees a value that no key has got.
func (k *stream) dropReceived() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.Received != nil {
		k.dropReceivedLocked()
	}
}

func (k *stream) dropReceivedLocked() {
	k.s.pool.use(func(*worker) {
		if run, ok := k.Received.Copy.(*replication.Run); ok {
			run.Close()
		}
		k.Received.Drop()
		k.Received = nil
	})
}

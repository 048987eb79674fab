package datasync

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
)

const (
	// linkTimeout is how long the source or the target may be silent.
	linkTimeout = time.Minute
	// batchCommands is the number of commands whose replies are read together.
	batchCommands = 512
	// maxReplyDepth bounds the nesting of replies.
	maxReplyDepth = 8
)

// batch describes commands that await their replies.
type batch struct {
	keys     []byte // the beginnings of all keys
	commands []sentCommand
}

type sentCommand struct {
	name   string
	keyEnd int    // in batch.keys
	typ    string // of the value, if not every target has it
}

// link is a pipelined connection to a primary of the target. The applier writes, and readReplies reads.
type link struct {
	encoder
	addr string
	conn net.Conn
	db   int64       // selected
	fail func(error) // abandons the copy

	differs func(Difference, []byte)
	sending func(name string) // may be nil

	queued []string // the commands of the open transaction; only readReplies uses it

	next       *batch
	sent, free chan *batch
	unanswered sync.WaitGroup // batches
}

func newLink(p Primary, bufferSize int, fail func(error), differs func(Difference, []byte)) *link {
	l := &link{addr: p.Addr, conn: p.Conn, sending: p.sending, fail: fail, differs: differs,
		next: new(batch), sent: make(chan *batch, 2), free: make(chan *batch, 4)}
	l.w = bufio.NewWriterSize(l, bufferSize)
	return l
}

func (l *link) Write(p []byte) (n int, err error) {
	if err = l.conn.SetWriteDeadline(time.Now().Add(linkTimeout)); err == nil {
		n, err = l.conn.Write(p)
	}
	return n, l.lost(err)
}

func (l *link) Read(p []byte) (n int, err error) {
	if err = l.conn.SetReadDeadline(time.Now().Add(linkTimeout)); err == nil {
		n, err = l.conn.Read(p)
	}
	return n, l.lost(err)
}

// lost abandons the copy after an I/O error: it is unknown which commands the target has run.
func (l *link) lost(err error) error {
	if err != nil {
		err = Transient(fmt.Errorf("lost the connection to target node %s: %v", l.addr, err))
		l.fail(err)
	}
	return err
}

// command starts a command with the given number of arguments after its name. The key is for error messages.
func (l *link) command(name string, key []byte, args int64) {
	if len(l.next.commands) >= batchCommands {
		l.flush()
	}
	if l.sending != nil { // A full buffer is sent before flush.
		l.sending(name)
	}
	b := l.next
	b.keys = append(b.keys, shown(key)...)
	b.commands = append(b.commands, sentCommand{name: name, keyEnd: len(b.keys)})
	l.header('*', args+1)
	l.text(name)
}

// describe adds the type of its value to the error for the last command.
func (l *link) describe(typ string) {
	if l.next != nil {
		l.next.commands[len(l.next.commands)-1].typ = typ
	}
}

// flush sends the buffered commands, which must be complete.
func (l *link) flush() {
	if len(l.next.commands) == 0 {
		return
	}
	l.unanswered.Add(1)
	l.sent <- l.next
	_ = l.w.Flush() // Write has abandoned the copy.
	select {
	case l.next = <-l.free:
	default:
		l.next = new(batch)
	}
}

// readReplies runs until l.sent is closed.
func (l *link) readReplies() {
	in := bufio.NewReader(l)
	var err error
	for b := range l.sent {
		if err == nil {
			if err = l.check(in, b); err != nil {
				l.fail(err)
			}
		}
		b.keys, b.commands = b.keys[:0], b.commands[:0]
		select {
		case l.free <- b:
		default:
		}
		l.unanswered.Done()
	}
}

// check reads the replies to a batch.
func (l *link) check(in *bufio.Reader, b *batch) error {
	keyStart := 0
	for _, c := range b.commands {
		key := b.keys[keyStart:c.keyEnd]
		keyStart = c.keyEnd
		if c.name == "multi" {
			l.queued = l.queued[:0]
		} else if c.name != "exec" && !slices.Contains(l.queued, c.name) {
			l.queued = append(l.queued, c.name)
		}
		refusal, err := skipReply(in, 0)
		switch {
		case err != nil:
			return fmt.Errorf("target node %s: %w", l.addr, err)
		case refusal == staleRecordReply:
			l.differs(staleRecord, key)
		case refusal != "":
			return l.refused(c, key, refusal)
		}
	}
	return nil
}

// refused returns the error for an error reply.
func (l *link) refused(c sentCommand, key []byte, reply string) error {
	name, what := c.name, strings.ToUpper(c.name)
	if len(key) > 0 {
		what += fmt.Sprintf(" of key %q", key)
	}
	if c.typ != "" {
		what += " of type " + c.typ
	}
	err := fmt.Errorf("target node %s refused %s: %s", l.addr, what, safetext.Line(safetext.HideArguments(reply)))
	switch {
	case client.IsTransientReply(reply):
		return Transient(err)
	case isUnknownForm(reply) && name == "exec":
		return refusedForm{err, slices.Clone(l.queued)}
	case isUnknownForm(reply):
		return refusedForm{err, []string{name}}
	case name == "select":
		return fmt.Errorf("%w; the source uses a database that the target lacks, so raise cluster-databases or databases", err)
	case strings.HasPrefix(reply, "OOM"):
		return fmt.Errorf("%w; raise maxmemory on the target, or that of its tenant", err)
	}
	return err
}

// isUnknownForm reports whether an error reply is about the form of a command, and not about the data.
func isUnknownForm(reply string) bool {
	reply = strings.ToLower(reply)
	return slices.ContainsFunc([]string{
		"crossslot", "syntax error", "wrong number of arguments", "unknown subcommand", "unknown argument",
		"unsupported option", "min or max is not a float", "bit offset is not an integer", // older servers took these
	}, func(text string) bool { return strings.Contains(reply, text) })
}

// staleRecordReply is an error reply that is tolerated. XIDMPRECORD gets it if the source has expired a record
// and the target has not yet.
const staleRecordReply = "ERR IID already exists for this producer with a different stream ID"

// isItemError reports whether an error reply is no refusal. A source replicates commands on sketches even if it has
// replied one of these for an item.
func isItemError(reply string) bool {
	return reply == "ERR non scaling filter is full" || reply == "CMS: INCRBY overflow" || strings.HasPrefix(reply, "TopK: increment must be")
}

// skipReply discards a RESP2 reply of any size. It returns the first error reply in it, as EXEC may have one, and
// stops reading there. Only staleRecordReply gives way to a later one.
func skipReply(in *bufio.Reader, depth int) (refusal string, err error) {
	e, err := client.ReadElement(in)
	switch {
	case err != nil:
	case depth > maxReplyDepth:
		err = client.ErrMalformed
	case e.Type == '-' && !isItemError(string(e.Text)):
		refusal = cmp.Or(string(e.Text), "ERR")
	case e.Type == '$' && e.N >= 0:
		err = client.ReadBulk(in, io.Discard, e.N)
	case e.Type == '*':
		for n := e.N; n > 0 && (refusal == "" || refusal == staleRecordReply) && err == nil; n-- {
			var inner string
			inner, err = skipReply(in, depth+1)
			refusal = cmp.Or(inner, refusal)
		}
	}
	return refusal, err
}

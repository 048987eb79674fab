package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/vfs"
	"clusternode/rdb"
	"clusternode/replication"
)

const (
	dumpSuffix = ".rdb"
	unfinished = ".part" // behind the name of a file that is being written
	// syncPatience is how long a node that sends its data may be silent.
	syncPatience = time.Minute
	// catchUpLimit is how long a replica may take to have what its primary has.
	catchUpLimit = 2 * time.Second
	// countStep is how many keys pass before they are told of.
	countStep = 1000
)

// dumpName is "shard-1-slots-0-5460.rdb". Of many ranges the first are named.
func dumpName(shard int, ranges string) string {
	const most = 4
	words := strings.Fields(ranges)
	name := fmt.Sprintf("shard-%d-slots-%s", shard, strings.Join(words[:min(len(words), most)], "_"))
	if len(words) > most {
		name += fmt.Sprintf("_and-%d-more", len(words)-most)
	}
	return name + dumpSuffix
}

// backupShard writes the data of a primary's shard. It tells in f what they are.
func (s *backupRun) backupShard(v *topology.View, primary *topology.Node, f *File, p *meter) error {
	from, err := s.sourceOf(v, primary)
	if err != nil {
		return err
	}
	attempt := func() error {
		counted := 0
		f.Source = from.Addr
		err := s.saveSnapshot(from.Addr, f, func(keys int) { counted += keys; p.add(keys, "to "+s.Dir) })
		if err != nil {
			p.add(-counted, "to "+s.Dir)
		}
		return err
	}
	if err = from.Conn.Retry(attempt); from != primary && errors.Is(err, errNoSnapshot) { // It may have lost its link.
		from = primary
		err = from.Conn.Retry(attempt)
	}
	return err
}

var errNoSnapshot = errors.New("cannot get a snapshot")

// saveSnapshot makes one attempt to write the file.
func (s *backupRun) saveSnapshot(addr string, f *File, counted func(keys int)) error {
	payload, done, err := s.requestData(addr, f)
	if err != nil {
		return err
	}
	defer done()
	name, in := filepath.Join(s.Dir, f.Name), &errorKeeper{r: payload}
	err = vfs.ReplaceBy(vfs.OS, s.Dir, name+unfinished, name, func(w io.Writer) error { return f.save(w, in, counted) })
	if err == nil {
		return nil
	}
	if err = fmt.Errorf("%s: %w", addr, err); client.IsDisconnect(in.err) {
		return client.LostError{Cause: err}
	}
	return err
}

// errorKeeper remembers why reading failed, which tells a lost connection from a damaged snapshot.
type errorKeeper struct {
	r   io.Reader
	err error
}

func (k *errorKeeper) Read(p []byte) (int, error) {
	n, err := k.r.Read(p)
	if err != io.EOF {
		k.err = err
	}
	return n, err
}

// sourceOf chooses who gives the data of a shard: a replica that has all that the primary has now, or the primary.
func (s *backupRun) sourceOf(v *topology.View, primary *topology.Node) (*topology.Node, error) {
	info, err := primary.Conn.Text("INFO", "replication")
	if err != nil {
		return nil, err
	}
	offset := client.InfoNumber(info, "master_repl_offset")
	for _, r := range v.ReplicasOf(primary.ID) {
		if r.Conn == nil {
			continue
		}
		behind := s.Await(catchUpLimit, func() error {
			info, err := r.Conn.Text("INFO", "replication")
			if err == nil && (client.InfoField(info, "master_link_status") != "up" || client.InfoNumber(info, "slave_repl_offset") < offset) {
				err = errors.New("the replica is behind")
			}
			return err
		})
		if behind == nil {
			return r, nil
		}
	}
	return primary, nil
}

// requestData has a node send its data, as a replica does that wants no stream behind them. An interrupt ends that; done has to be called.
func (s *backupRun) requestData(addr string, f *File) (payload *replication.Payload, done func(), err error) {
	c, err := client.DialOnce(s.Ctx, addr, s.Who)
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(s.Ctx, c.Close)
	release := func() { stop(); c.Close() }
	defer func() {
		if err != nil {
			release()
		}
	}()
	if _, err := c.Do("REPLCONF", "rdb-only", "1"); client.IsTemporary(err) || err != nil && client.ErrorReply(err) == "" { // Redis before 7.0 does not know it
		return nil, nil, err
	}
	w := replication.NewWire(c.Socket, func() time.Duration { return syncPatience }, nil)
	refusal := ""
	answer, err := w.Handshake(replication.HandshakeOptions{Ask: replication.AskAll}, func(l replication.Line) { refusal = cmp.Or(temporaryReplyIn(l.Text), refusal) })
	if err == nil && answer.Kind == replication.AnswerLater {
		err = errors.New(answer.Text)
	}
	if err == nil {
		payload, err = w.Payload()
	}
	switch {
	case err != nil && refusal != "":
		err = c.Refused(refusal)
	case client.IsDisconnect(err):
		err = client.LostError{Cause: err}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w from %s: %w", errNoSnapshot, addr, err)
	}
	f.History, f.Offset = answer.ID, answer.Offset
	return payload, release, nil
}

// temporaryReplyIn returns the temporary error reply that a log line of the handshake quotes, or "".
func temporaryReplyIn(line string) string {
	if _, reply, _ := strings.Cut(line, "-"); client.IsTemporaryReply(reply) {
		return safetext.Line(strings.TrimRight(reply, "')"))
	}
	return ""
}

// save copies a dump file and reads it on the way, so that what is on the disk is whole.
func (f *File) save(to io.Writer, from io.Reader, counted func(keys int)) error {
	sum := sha256.New()
	r := rdb.NewFileReader(io.TeeReader(from, io.MultiWriter(to, sum)))
	r.PassModules()
	f.Keys = 0
	told := 0
	for {
		it, err := r.Next()
		if f.Keys-told == countStep || err != nil {
			counted(f.Keys - told)
			told = f.Keys
		}
		switch {
		case err == io.EOF:
			f.Bytes, f.SHA256 = r.Offset(), hex.EncodeToString(sum.Sum(nil))
			return nil
		case err != nil:
			return err
		case it.Kind == rdb.ItemKey:
			f.Keys++
		}
	}
}

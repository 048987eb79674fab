package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/rdb"
	"clusternode/replication"
	"clusternode/slots"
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

// shardJob takes one snapshot of a shard.
type shardJob struct {
	*backupRun
	primary    *topology.Node
	number     int        // in the file's name
	superseded *slots.Set // the primary claims them, but may have stale keys
	meter      *meter
	cutOff     bool // a node has ended a snapshot early, perhaps because the store was too slow
}

// run returns the file that it has written, or nil if the snapshot has none of the missing slots completely.
func (s *shardJob) run(v *topology.View) (f *File, err error) {
	first, err := s.observe(s.primary)
	if err != nil || first.owned.Empty() {
		return nil, err
	}
	from := s.sourceOf(v, s.primary, first.offset)
	attempt := func() (err error) {
		f, err = s.saveSnapshot(from, first)
		return err
	}
	if err = from.Conn.Retry(attempt); err != nil && from != s.primary && s.Ctx.Err() == nil { // It may have lost its link, or left.
		from = s.primary
		err = from.Conn.Retry(attempt)
	}
	return f, err
}

// saveSnapshot makes one attempt to write the file.
func (s *shardJob) saveSnapshot(from *topology.Node, first *observation) (*File, error) {
	var (
		seen       []*observation
		observeErr error
		observing  sync.WaitGroup
	)
	begun := make(chan struct{})
	observing.Go(func() { seen, observeErr = s.observeUntil(begun, s.primary, first) })
	f, markBegun := &File{Primary: s.primary.ID, Source: from.Addr}, sync.OnceFunc(func() { close(begun) })
	payload, done, err := s.requestData(from.Addr, f, markBegun)
	markBegun()
	observing.Wait()
	if err != nil {
		return nil, err
	}
	defer done()
	if observeErr != nil {
		return nil, observeErr
	}
	if from != s.primary { // a command may have failed since it was chosen
		if err := checkSameData(from); err != nil {
			return nil, err
		}
	}
	complete := completeSlots(seen, f.History, f.Offset)
	complete.Subtract(s.superseded)
	claimed := s.claim(complete)
	if claimed.Empty() {
		return nil, nil
	}
	if err := s.copySnapshot(f, payload, &claimed); err != nil {
		s.unclaim(&claimed)
		return nil, err
	}
	return f, nil
}

func (s *shardJob) copySnapshot(f *File, payload io.Reader, claimed *slots.Set) error {
	f.Slots = claimed.String()
	f.Name = dumpName(s.number, f.Slots)
	pinning, in := slots.Pinning(s.index.PinnedFrom), &errorKeeper{r: payload}
	var last slots.Tenant
	counts := func(it rdb.Item) bool {
		if t := slots.TenantOf(it.DB); t != last && t != 0 {
			last = t
			s.noteTenant(t)
		}
		return claimed.Has(pinning.Of(it.DB, it.Name))
	}
	counted := func(keys int) { s.meter.add(keys, "to "+s.To) }
	save := func(snapshot io.Reader) error {
		return s.writeFile(f.Name, func(w io.Writer) error { return f.save(w, snapshot, counts, counted) })
	}
	var err error
	switch {
	case s.export != nil:
		err = s.export.addPart(in, counts, func() {
			if f.Keys++; f.Keys%countStep == 0 {
				counted(countStep)
			}
		})
		counted(f.Keys % countStep)
	case s.cutOff && s.Store != nil:
		err = scratch.Buffer(in, save)
	default:
		err = save(in)
	}
	if err == nil {
		return nil
	}
	s.meter.add(-f.Keys, "to "+s.To)
	err = fmt.Errorf("the snapshot of %s: %w", f.Source, err)
	if client.IsDisconnect(in.err) {
		s.cutOff = true
		return client.LostError{Cause: err}
	}
	if in.err == nil { // The destination has failed, or the snapshot is damaged, so the other shards need not finish.
		s.abort(err)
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

// sourceOf chooses who gives the data of a shard: a replica that has reached offset, or the primary. It leaves out standbys,
// whose data would cross regions.
func (s *backupRun) sourceOf(v *topology.View, primary *topology.Node, offset int64) *topology.Node {
	if s.Standalone {
		return primary
	}
	for _, r := range v.ReplicasOf(primary.ID) {
		if r.Conn == nil || r.Standby {
			continue
		}
		behind := s.Await(catchUpLimit, func() error {
			info, err := r.Conn.Text("INFO", "replication")
			if err == nil && (client.InfoField(info, "master_link_status") != "up" || client.InfoNumber(info, "slave_repl_offset") < offset) {
				err = errors.New("the replica is behind")
			}
			return err
		})
		if behind == nil && checkSameData(r) == nil {
			return r
		}
	}
	return primary
}

// checkSameData returns an error if a replica is known to lack the data that its primary had at its offset.
func checkSameData(replica *topology.Node) error {
	info, err := replica.Conn.Text("INFO", "replication")
	switch {
	case err != nil:
		return err
	case client.InfoField(info, "replica_diverged") == "1":
		return fmt.Errorf("%s has diverged from its primary", replica.Addr)
	case client.InfoField(info, "replica_verify_mismatch") == "1":
		return fmt.Errorf("%s differed from its primary when it was last verified", replica.Addr)
	}
	return nil
}

// requestData has a node send its data, as a replica does that wants no stream behind them. An interrupt ends that; done has to be called.
// It calls begun when the node has announced the snapshot.
func (s *backupRun) requestData(addr string, f *File, begun func()) (payload *replication.Payload, done func(), err error) {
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
	answer, err := w.Handshake(replication.HandshakeOptions{Ask: replication.AskAll}, func(l replication.Line) { refusal = cmp.Or(client.TemporaryReplyIn(l.Text), refusal) })
	if err == nil && answer.Kind == replication.AnswerLater {
		err = errors.New(answer.Text)
	}
	if err == nil {
		begun()
		payload, err = w.Payload()
	}
	switch {
	case err != nil && refusal != "":
		err = c.Refused(refusal)
	case client.IsDisconnect(err):
		err = client.LostError{Cause: err}
	case answer.Kind == replication.AnswerSync && isWithheld(err):
		err = fmt.Errorf("%w: %w", ErrNoPSYNC, err)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot get a snapshot from %s: %w", addr, err)
	}
	f.History, f.Offset = answer.ID, answer.Offset
	return payload, release, nil
}

// ErrNoPSYNC is in the chain of the error for a node that does not let the user replicate it.
var ErrNoPSYNC = errors.New("it refuses PSYNC and SYNC")

// isWithheld reports whether the reply to SYNC denies the command itself, in the words of Redis or a managed service.
func isWithheld(err error) bool {
	if !errors.As(err, new(*replication.RefusedError)) {
		return false
	}
	text := strings.ToLower(err.Error())
	return slices.ContainsFunc([]string{"noperm", "unknown command", "not allowed", "not supported", "unsupported", "disabled"},
		func(words string) bool { return strings.Contains(text, words) })
}

// save copies a dump file and reads it on the way, so that what is on the disk is whole.
func (f *File) save(to io.Writer, from io.Reader, counts func(rdb.Item) bool, counted func(keys int)) error {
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
		case it.Kind == rdb.ItemKey && counts(it):
			f.Keys++
		}
	}
}

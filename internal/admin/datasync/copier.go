package datasync

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/encoding/safetext"
	"clusternode/rdb"
	"clusternode/resp"
)

const (
	// groupBytes bounds the values that are requested together, because the source buffers all replies.
	groupBytes = 4 << 20
	// requestBytes bounds the commands that are sent before their replies are read.
	requestBytes = 32 << 10
	// largeValue is the size from which a value is read in pages, because DUMP would block the source for long.
	largeValue = 8 << 20
	// guessedSize is the size of a value that the source does not measure.
	guessedSize = 64 << 10
	// missing is the size of a key that does not exist.
	missing = -1
)

// copier replaces keys on the target with the values that they have on the source now. A key that changes meanwhile
// may get a value that it never had, so the caller must notice the change and copy the key again.
//
// Only the applier's goroutine uses it. After an error, it must be closed.
type copier struct {
	*applier
	conn     *client.Conn
	db       int64 // selected on conn
	requests resp.Writer
	bytes    int64            // of the values that were read
	excess   int64            // how many times larger than their estimates values have recently been
	modules  map[[9]byte]bool // the IDs of module payloads that clusternode has read
	// skipStrings is how many more batches are not tried with MGET.
	skipStrings int
	// skipLarge is asked before a large value is read. It may be nil.
	skipLarge func(db int64, key string, size int64) bool
	unwatch   func() bool
}

func newCopier(a *applier, conn *client.Conn) (*copier, error) {
	// Servers before 7.2 refuse this. A copy then counts as an access for eviction.
	if _, err := conn.Do("CLIENT", "NO-TOUCH", "ON"); err != nil && client.ErrorReply(err) == "" {
		conn.Close()
		return nil, Transient(err)
	}
	conn.In = bufio.NewReaderSize(conn.Socket, 64<<10) // Nothing is buffered between commands.
	return &copier{applier: a, conn: conn, excess: groupBytes / guessedSize, modules: map[[9]byte]bool{}, unwatch: context.AfterFunc(a.ctx, conn.Close)}, nil
}

func (k *copier) close() {
	k.unwatch()
	k.conn.Close()
}

func (k *copier) use(db int64) error {
	if db == k.db {
		return nil
	}
	k.db = db
	_, err := k.conn.Do("SELECT", strconv.FormatInt(db, 10))
	return retryable(err)
}

// databases returns the copied databases that may have keys on either side.
func (k *copier) databases() ([]int64, error) {
	if err := k.use(0); err != nil {
		return nil, err
	}
	info, err := k.conn.KeyspaceInfo("keyspace")
	if err != nil {
		return nil, retryable(err)
	}
	for _, db := range databasesIn(info) {
		if err := k.target.Layout.omission(db.index); err != nil {
			return nil, err
		}
		if _, copied := k.target.Layout.target(db.index); copied {
			k.out.used[db.index] = true
		}
	}
	return slices.Sorted(maps.Keys(k.out.used)), nil
}

// copyKeys copies those of the keys that belong to the shard, and deletes the ones that the source lacks. db is a
// database of the source. The commands are not flushed.
func (k *copier) copyKeys(db int64, keys []string) error {
	defer func(db int64) { k.out.db, k.out.copying = db, false }(k.out.db)
	k.out.db, k.out.copying = db, true
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !k.out.owns(db, []byte(key)) })
	if err := cmp.Or(k.target.Layout.omission(db), k.use(db)); err != nil {
		return err
	}
	for len(keys) > 0 {
		n := 0
		for bytes := 0; n < len(keys) && bytes < requestBytes; n++ {
			bytes += len(keys[n]) + 16
		}
		if err := k.copyBatch(keys[:n]); err != nil {
			return err
		}
		keys = keys[n:]
	}
	return nil
}

func (k *copier) copyBatch(keys []string) error {
	k.throttle.spend(len(keys), 0)
	sizes, err := k.measure(keys)
	if err != nil {
		return err
	}
	var small []string
	for i, key := range keys {
		if 0 < sizes[i] && sizes[i] <= smallString {
			small = append(small, key)
		}
	}
	others, err := k.copyStrings(small)
	if err != nil {
		return err
	}
	var group []string
	var estimate int64
	for i, key := range keys {
		size := sizes[i]
		copied := 0 < size && size <= smallString
		if copied && len(others) > 0 && others[0] == key {
			others, copied = others[1:], false
		}
		switch {
		case copied:
		case size == missing:
			err = k.remove(key)
		case size >= largeValue && k.skipLarge != nil && k.skipLarge(k.db, key, size):
		case size >= largeValue:
			err = k.copyByType([]string{key}, nil)
		default:
			group, estimate = append(group, key), estimate+cmp.Or(size, guessedSize)
		}
		if err == nil && len(group) > 0 && (estimate*k.excess >= groupBytes || i == len(keys)-1) {
			err = k.copyGroup(group, estimate)
			group, estimate = group[:0], 0
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyGroup also learns how wrong the estimates are. MEMORY USAGE looks at only a few elements of a collection.
func (k *copier) copyGroup(keys []string, estimate int64) (err error) {
	before := k.bytes
	if k.source.Dump {
		err = k.dumpAll(keys)
	} else {
		err = k.copyByType(keys, nil)
	}
	k.excess = max(1, k.excess/2, min((k.bytes-before)/estimate, groupBytes))
	return err
}

// spend counts what was read from the source.
func (k *copier) spend(keys int, bytes int64) {
	k.bytes += bytes
	k.throttle.spend(keys, bytes)
}

// measure returns the memory that each key takes, or 0 if the source does not tell.
func (k *copier) measure(keys []string) ([]int64, error) {
	sizes := make([]int64, len(keys))
	if !k.source.MemoryUsage {
		return sizes, nil
	}
	for _, key := range keys {
		k.request("MEMORY", "USAGE", key)
	}
	if err := k.send(); err != nil {
		return nil, err
	}
	for i := range keys {
		e, err := k.element()
		switch {
		case err != nil:
			return nil, keyError([]byte(keys[i]), err)
		case e.Type == ':':
			sizes[i] = max(e.N, 0)
		case e.N == -1:
			sizes[i] = missing
		default:
			return nil, k.unexpected("MEMORY USAGE")
		}
	}
	return sizes, nil
}

func (k *copier) remove(key string) error {
	k.key = append(k.key[:0], key...)
	_, err := k.out.keyCommand("unlink", k.key, 0)
	return err
}

// dumpAll copies keys with DUMP. Those whose payloads are of no use are copied in another way.
func (k *copier) dumpAll(keys []string) error {
	var series []string
	unfit := map[string]error{}
	err := k.dump(keys, func(key string, meta keyMetadata) error {
		if value, plain := dumpconv.PlainString(k.value.memory); plain && k.value.file == nil {
			return k.sendSet(setExpiry{at: meta.expireAt}, func(to encoder) error { to.bytes(value); return nil })
		}
		payload, err := rdb.InspectPayload(&k.value, k.value.size)
		links := err == nil && payload.MayLink()
		if links && k.source.Method == PSYNC { // Its destinations miss the commands that are left out.
			k.inexact.addSeries(k.key)
		}
		switch {
		case err != nil:
			err = unfitError{err}
		case links && !k.source.Ours:
			series = append(series, key)
		default:
			if err = k.requireKnownModule(); err == nil {
				err = k.restore(meta)
			}
		}
		if err != nil && errors.As(err, new(unfitError)) {
			unfit[key], err = err, nil
		}
		return err
	})
	if err == nil {
		err = k.copySeries(series)
	}
	if err != nil {
		return err
	}
	return k.copyByType(slices.Sorted(maps.Keys(unfit)), unfit)
}

// requireKnownModule decodes the payload in k.value if it is the first of its module and encoding.
func (k *copier) requireKnownModule() error {
	const moduleKind = 7
	var id [9]byte
	if head := k.value.memory; len(head) <= len(id) || head[0] != moduleKind || k.value.size > maxConverted {
		return nil
	}
	copy(id[:], k.value.memory[1:])
	if k.modules[id] {
		return nil
	}
	k.target.converting.Lock()
	defer k.target.converting.Unlock()
	payload, err := io.ReadAll(k.value.reader())
	if err != nil {
		return err
	}
	if err := k.target.Converter.Check(payload); err != nil {
		return unfitError{err}
	}
	k.modules[id] = true
	return nil
}

// dump calls f with each key's payload in k.value and its name in k.key. It deletes the keys that are gone.
func (k *copier) dump(keys []string, f func(key string, meta keyMetadata) error) error {
	if len(keys) == 0 {
		return nil
	}
	for _, key := range keys {
		k.requestExpiry(key)
		k.request("DUMP", key)
	}
	if err := k.send(); err != nil {
		return err
	}
	var total int64
	for _, key := range keys {
		k.key = append(k.key[:0], key...)
		at, exists, err := k.readExpiry()
		found := false
		if err == nil {
			found, err = k.readBulk("DUMP")
		}
		total += k.value.size
		switch {
		case err != nil:
		case !exists || !found:
			err = k.remove(key)
		default:
			err = f(key, keyMetadata{expireAt: at, idle: -1, freq: -1})
		}
		if err != nil {
			return keyError([]byte(key), err)
		}
	}
	k.spend(0, total)
	return nil
}

// readBulk reads the reply to a command into k.value. found is false for null.
func (k *copier) readBulk(command string) (found bool, err error) {
	k.value.reset()
	e, err := k.element()
	switch {
	case err != nil:
		return false, err
	case e.Type != '$':
		return false, k.unexpected(command)
	case e.N < 0:
		return false, nil
	}
	if e.N > blobMemory { // Allow for a slow network.
		const leastBytesPerSecond = 1 << 20
		if err := k.conn.Socket.SetDeadline(time.Now().Add(linkTimeout + time.Duration(e.N/leastBytesPerSecond)*time.Second)); err != nil {
			return false, Transient(k.conn.Fail(err))
		}
	}
	err = client.ReadBulk(k.conn.In, &k.value, e.N)
	if err != nil && !errors.As(err, new(tempFileError)) {
		return false, Transient(k.conn.Fail(err))
	}
	return true, err
}

// requestExpiry asks for what readExpiry reads. Servers before 7.0 tell only the remaining time.
func (k *copier) requestExpiry(key string) {
	if k.source.ExpireTime {
		k.request("PEXPIRETIME", key)
		return
	}
	k.request("TIME")
	k.request("PTTL", key)
}

// readExpiry returns the expiration time to give the target, or 0 for none.
func (k *copier) readExpiry() (at int64, exists bool, err error) {
	var now int64
	if !k.source.ExpireTime {
		v, err := k.reply()
		if err != nil {
			return 0, false, err
		}
		now = client.Milliseconds(v)
		if now == 0 {
			return 0, false, k.unexpected("TIME")
		}
	}
	e, err := k.element()
	switch {
	case err != nil:
		return 0, false, err
	case e.Type != ':':
		return 0, false, k.unexpected("a request for a TTL")
	case e.N < 0:
		return 0, e.N == -1, nil
	}
	at, err = k.target.expiry(now + e.N)
	return at, true, err
}

func (k *copier) request(args ...string) { k.requests.Strings(args) }

// send sends the requests.
func (k *copier) send() error {
	_, err := k.conn.Send(linkTimeout, k.requests.Buf, 0)
	k.requests.Buf = k.requests.Buf[:0]
	return Transient(err)
}

// element reads the beginning of a reply. An error reply is an error.
func (k *copier) element() (client.Element, error) {
	e, err := client.ReadElement(k.conn.In)
	switch {
	case err != nil:
		return e, Transient(k.conn.Fail(err))
	case e.Type == '-':
		return e, k.refused(string(e.Text))
	}
	return e, nil
}

// reply reads a whole reply. It returns errChanged if that says that the key is no longer what it was.
func (k *copier) reply() (resp.Value, error) {
	v, err := resp.ReadValue(k.conn.In, resp.DefaultReplyLimits)
	switch {
	case err != nil:
		return v, Transient(k.conn.Fail(err))
	case v.IsError() && client.IsKeyChanged(v.Str):
		return v, errChanged
	case v.IsError():
		return v, k.refused(v.Str)
	}
	return v, nil
}

// ask sends one command and returns its reply.
func (k *copier) ask(args ...string) (resp.Value, error) {
	k.request(args...)
	if err := k.send(); err != nil {
		return resp.Value{}, err
	}
	return k.reply()
}

var errChanged = errors.New("the key has changed")

func (k *copier) refused(reply string) error {
	return retryable(k.conn.Refused(cmp.Or(safetext.Line(safetext.HideArguments(reply)), "ERR")))
}

func (k *copier) unexpected(what string) error {
	return fmt.Errorf("%s: unexpected reply to %s", k.conn.Addr, what)
}

package primary

import (
	"bytes"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/storage/spill"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

const mib = 1 << 20

// faultyFile calls hooks before each write and after each read.
type faultyFile struct {
	spill.File
	write func() error
	read  func([]byte)
}

func (f faultyFile) WriteAt(b []byte, at int64) (int, error) {
	if f.write != nil {
		if err := f.write(); err != nil {
			return 0, err
		}
	}
	return f.File.WriteAt(b, at)
}

func (f faultyFile) ReadAt(b []byte, at int64) (int, error) {
	if f.read != nil {
		defer f.read(b)
	}
	return f.File.ReadAt(b, at)
}

// bufferTest is a primary whose default output buffer limit is 8 MiB, and a replica that has received its snapshot.
type bufferTest struct {
	*node
	l          *link
	free       atomic.Int64
	aofFailing atomic.Bool
	random     *rand.ChaCha8
	unread     bytes.Buffer
}

func newBufferTest(t *testing.T, hardLimit int64, hooks faultyFile, directives ...string) *bufferTest {
	require.Equal(t, config.New().OutputLimits().Replica, defaultLimit)
	defaultLimit = config.OutputLimit{Hard: 8 * mib}
	t.Cleanup(func() { defaultLimit = config.New().OutputLimits().Replica })
	b := &bufferTest{node: newNode(t, directives...), random: rand.NewChaCha8([32]byte{})}
	b.hardLimit = hardLimit
	b.free.Store(1000 * mib)
	b.disk.aofFailing = b.aofFailing.Load
	b.disk.space = func(string) (int64, int64) { return b.free.Load(), 1000 * mib }
	b.disk.create = func(dir string) (spill.File, error) {
		f, err := spill.Create(dir)
		return faultyFile{f, hooks.write, hooks.read}, err
	}
	t.Cleanup(b.awaitFreeDisk)
	b.l = b.fullSync()
	return b
}

func (b *bufferTest) awaitFreeDisk() {
	poll.Until(b.t, func() bool { return b.DiskBufferSize() == 0 }, "the file is freed")
}

func (b *bufferTest) produce(n int) {
	data := make([]byte, n)
	_, _ = b.random.Read(data)
	b.unread.Write(data)
	b.write(string(data))
}

// spill appends so many MiB, no faster than the disk takes them.
func (b *bufferTest) spill(n int) {
	for range n {
		b.produce(mib)
		poll.Until(b.t, func() bool { return b.l.r.lag() <= keptInMemory }, "the stream leaves memory")
	}
}

func (b *bufferTest) consume(n int) {
	want := b.unread.Next(n)
	require.True(b.t, bytes.Equal(want, b.l.read(len(want))))
}

func (b *bufferTest) catchUp() {
	b.Acknowledged(b.l.r, 0, 0)
	b.consume(b.unread.Len())
	b.Acknowledged(b.l.r, b.repl.Stream.Offset(), 0)
	poll.Until(b.t, func() bool { return len(b.Senders()) == 1 && b.l.r.catchUp.buffer.Load() == nil }, "it is fed from memory")
}

// requireDropped checks that the replica is disconnected, and has received only correct bytes.
func (b *bufferTest) requireDropped(cause string) {
	poll.Until(b.t, func() bool { return b.ReplicaCount() == 0 }, "the replica is dropped")
	got, err := io.ReadAll(b.l.in)
	require.NoError(b.t, err)
	require.True(b.t, bytes.HasPrefix(b.unread.Bytes(), got))
	poll.Until(b.t, func() bool { return b.FullSyncHealth().Failure != "" }, "the failure is reported")
	require.Contains(b.t, b.FullSyncHealth().Failure, cause)
}

func TestStreamWaitsOnDisk(t *testing.T) {
	testrun.Tier2(t)
	for _, diskless := range []string{"yes", "no"} {
		t.Run(diskless, func(t *testing.T) {
			b := newBufferTest(t, 8*mib, faultyFile{}, "--repl-diskless-sync", diskless)
			b.spill(16)
			require.Less(t, b.BufferBytes(), int64(5*mib))
			require.Greater(t, b.DiskBufferPending(), int64(10*mib))
			b.Acknowledged(b.l.r, 0, 0)
			for range 16 {
				b.consume(mib + 1000)
				b.spill(1)
			}
			require.Less(t, b.DiskBufferSize(), int64(14*mib), "the file's space is reused")
			b.catchUp()
			b.awaitFreeDisk()
			require.Zero(t, b.FullSyncHealth())

			b.produce(10 * mib)
			poll.Until(b.t, b.l.exceeded.Load, "the limit applies again")
			require.Zero(t, b.DiskBufferSize())
		})
	}
}

func TestOperatorLimitCountsDisk(t *testing.T) {
	testrun.Tier2(t)
	b := newBufferTest(t, 9*mib, faultyFile{}, "--repl-diskless-sync", "no")
	b.spill(9)
	b.produce(2 * mib)
	b.requireDropped("client-output-buffer-limit")
	b.Acknowledged(b.fullSync().r, b.repl.Stream.Offset(), 0)
	require.Zero(t, b.FullSyncHealth(), "the next attempt has succeeded")
}

func TestUnusableDisk(t *testing.T) {
	testrun.Tier2(t)
	for name, c := range map[string]struct {
		hooks        faultyFile
		limit, cause string
		free         int64
	}{
		"readonly": {faultyFile{write: func() error { return syscall.EROFS }}, "1gb", "only file system", 1000},
		"limit":    {faultyFile{}, "1mb", "repl-disk-buffer-limit", 1000},
		"short":    {faultyFile{}, "1gb", "needs the disk space", 101},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBufferTest(t, 8*mib, c.hooks, "--repl-disk-buffer-limit", c.limit)
			b.free.Store(c.free * mib)
			b.produce(7 * mib)
			poll.Until(b.t, func() bool { return b.FullSyncHealth().DiskProblem != "" }, "it is reported")
			require.Contains(t, b.FullSyncHealth().DiskProblem, c.cause)
			require.LessOrEqual(t, b.DiskBufferSize(), int64(mib))
			b.catchUp()
		})
	}
}

func TestDiskBufferOff(t *testing.T) {
	for name, directives := range map[string][]string{
		"limit": {"--repl-disk-buffer-limit", "0"}, "nofiles": {"--rdb-del-sync-files", "yes", "--save", ""},
	} {
		t.Run(name, func(t *testing.T) {
			require.Nil(t, newBufferTest(t, 8*mib, faultyFile{}, directives...).l.r.catchUp.buffer.Load())
		})
	}
}

func TestDiskBufferYields(t *testing.T) {
	testrun.Tier2(t)
	for _, event := range []string{"space", "aof", "quota"} {
		t.Run(event, func(t *testing.T) {
			var overQuota atomic.Bool
			b := newBufferTest(t, 8*mib, faultyFile{write: func() error {
				if overQuota.Load() {
					return syscall.EDQUOT
				}
				return nil
			}})
			b.spill(6)
			b.aofFailing.Store(event == "aof")
			overQuota.Store(event == "quota")
			if event == "space" {
				b.free.Store(99 * mib)
			}
			b.produce(mib)
			b.requireDropped("discarded")
			b.awaitFreeDisk()
		})
	}
}

func TestDiskBudgetLeavesRoomForASnapshot(t *testing.T) {
	for save, want := range map[string]int64{"": 400, "60 1": 100} {
		d := newNode(t, "--save", save).disk
		d.space = func(string) (int64, int64) { return 500, 1000 }
		d.dataBytes = func() int64 { return 300 }
		require.Equal(t, want, d.spare(""))
	}
}

func TestDamagedDiskBuffer(t *testing.T) {
	b := newBufferTest(t, 8*mib, faultyFile{read: func(b []byte) { b[len(b)/2] ^= 1 }})
	b.spill(6)
	b.Acknowledged(b.l.r, 0, 0)
	b.requireDropped("checksum mismatch")

	b.unread.Reset()
	b.l = b.fullSync()
	b.produce(6 * mib)
	poll.Until(b.t, func() bool { return b.FullSyncHealth().DiskProblem != "" }, "the next attempt avoids the disk")
	b.catchUp()
}

func TestHungDisk(t *testing.T) {
	testrun.Tier2(t)
	for _, operation := range []string{"write", "read"} {
		t.Run(operation, func(t *testing.T) {
			var disk sync.RWMutex
			var writes atomic.Int32
			pass := func() { disk.RLock(); defer disk.RUnlock() }
			b := newBufferTest(t, 8*mib, faultyFile{write: func() error { writes.Add(1); pass(); return nil }, read: func([]byte) { pass() }})
			if operation == "read" {
				b.spill(5)
			}
			disk.Lock()
			defer disk.Unlock()
			if operation == "write" {
				b.produce(6 * mib)
				poll.Until(b.t, func() bool { return writes.Load() > 0 }, "a write hangs")
				b.catchUp()
				return
			}
			b.Acknowledged(b.l.r, 0, 0)
			poll.Until(b.t, func() bool { return b.disk.reading.Elapsed() > 0 }, "a read hangs")
			b.produce(6 * mib)
			b.requireDropped("client-output-buffer-limit")
			require.Less(t, b.BufferBytes(), int64(2*mib))
		})
	}
}

func TestReplicaMustGainOnTheStream(t *testing.T) {
	n := newNode(t)
	r, buffer := n.NewReplica(nil, "127.0.0.1:1", false, nil), new(diskBuffer)
	r.catchUp.buffer.Store(buffer)
	r.state.Store(int32(replicaOnline))
	after := func(minutes time.Duration, onDisk int64) int64 {
		n.start = n.start.Add(-minutes * time.Minute)
		buffer.onDisk.Store(onDisk)
		return r.limitedLag(true)
	}
	require.Zero(t, after(1, 100))
	require.Zero(t, after(60, 500), "it is loading")
	r.acked.Store(1)
	require.Zero(t, after(1, 600))
	require.Zero(t, after(2, 900), "a burst of writes")
	require.Zero(t, after(3, 599))
	require.EqualValues(t, 599, after(5, 599))
	require.Equal(t, errNotGaining, r.catchUp.overflowCause())
}

func TestNoStreamIsKeptForAnRDBDownload(t *testing.T) {
	n := newNode(t)
	r := n.NewReplica(nil, "127.0.0.1:1", false, nil)
	r.about.RDBOnly = true
	c, _ := n.repl.Stream.CursorAt(0)
	r.cursor.Store(c)
	r.keepStream(c)
	n.write("x")
	require.Zero(t, r.lag())
	require.Zero(t, n.BufferBytes())
}

// The replica gets the exact stream while its lag moves at random between memory and a slow, unreliable disk.
func TestRandomCatchUp(t *testing.T) {
	testrun.Tier2(t)
	seed := rand.Uint64()
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	var failures, delay atomic.Int64
	b := newBufferTest(t, 0, faultyFile{write: func() error {
		time.Sleep(time.Duration(delay.Load()))
		if failures.Add(-1) >= 0 {
			return syscall.EIO
		}
		return nil
	}}, "--repl-diskless-sync", "no")
	for range 100 {
		switch random.IntN(6) {
		case 0:
			failures.Store(random.Int64N(3))
			delay.Store(random.Int64N(int64(time.Millisecond)))
		case 1:
			b.spill(1)
		case 2, 3:
			b.produce(random.IntN(4 * mib))
		default:
			b.consume(random.IntN(5 * mib))
		}
		for _, s := range b.Senders() {
			s.TrySend()
		}
	}
	b.catchUp()
}

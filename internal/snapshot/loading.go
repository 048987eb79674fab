package snapshot

import (
	"errors"
	"sync/atomic"
	"time"

	"clusternode/internal/redislog"
	"clusternode/rdb"
)

// Loading is a load that is under way. Until it ends clients are refused what
// needs data, or, if the old data is served meanwhile, what would not fit to it.
type Loading struct {
	s       *Service
	Async   bool
	Began   time.Time
	Size    int64        // bytes; -1: not known
	loaded  atomic.Int64 // bytes
	usedMem atomic.Int64 // of the server that wrote it, as the file says; 0: not said
	told    time.Time    // when the log heard last; the loader's
	stop    atomic.Pointer[error]
	end     atomic.Pointer[FileEnd] // see SetEnd
}

// StartLoading begins a load of size bytes, -1 if that is not known.
func (s *Service) StartLoading(async bool, size int64) *Loading {
	l := s.QuietLoading(size)
	l.Async = async
	s.loads.now.Store(l)
	s.host.RefuseLoading(l.Async, true)
	return l
}

// QuietLoading is a load that clients are refused nothing for, and do not see.
func (s *Service) QuietLoading(size int64) *Loading {
	l := &Loading{s: s, Async: true, Began: time.Now(), Size: size}
	l.told = l.Began
	return l
}

// End ends it: the data is in its place, or given up.
func (l *Loading) End() {
	if l.s.loads.now.CompareAndSwap(l, nil) {
		l.s.host.RefuseLoading(l.Async, false)
	}
}

// Fail ends the node, which has its data only in the file that it could not load. Clients get LOADING until then.
func (l *Loading) Fail(err error) { l.s.fail(err) }

// Cancel lets the load fail with err at its next key. Whoever reads from a
// connection ends that, too.
func (l *Loading) Cancel(err error) { l.stop.CompareAndSwap(nil, &err) }

func (l *Loading) canceled() bool { return l.stop.Load() != nil }

// Advance records how many bytes were read, and returns the error given to Cancel, if any.
// Only the goroutine that loads calls it.
func (l *Loading) Advance(loaded int64) error {
	l.loaded.Store(loaded)
	l.tell(l.s.log)
	if err := l.stop.Load(); err != nil {
		return *err
	}
	return nil
}

// LoadedBytes returns how many bytes were read.
func (l *Loading) LoadedBytes() int64 { return l.loaded.Load() }

// UsedMemory returns the used-mem field of the RDB, or 0.
func (l *Loading) UsedMemory() int64 { return l.usedMem.Load() }

// CurrentLoad returns the load that StartLoading began, or nil if it has ended.
func (s *Service) CurrentLoad() *Loading { return s.loads.now.Load() }

// errLoading refuses to write or reload the RDB file while awaitsData reports true.
var errLoading = errors.New("the dataset is being loaded")

// awaitsData reports whether a load runs during which the keyspace may be incomplete. The RDB file may then be the
// only copy of the data, so nothing may replace or remove it.
func (s *Service) awaitsData() bool {
	l := s.CurrentLoad()
	return l != nil && !l.Async
}

// tellEvery is how often the log hears how far a load is.
const tellEvery = 5 * time.Second

// tell tells the log how far it is, now and then; the loader calls it.
func (l *Loading) tell(log *redislog.Logger) {
	if now := time.Now(); now.Sub(l.told) >= tellEvery {
		l.told = now
		percent, eta := l.Estimate()
		log.Notice("Loading: %.2f%%, %d bytes, about %d seconds left", percent, l.loaded.Load(), eta)
	}
}

// Estimate estimates the share that is done, in percent, and the seconds that are
// left, as Redis does.
func (l *Loading) Estimate() (percent float64, eta int64) {
	loaded, left := l.loaded.Load(), int64(1)
	if l.Size > 0 {
		percent = 100 * float64(loaded) / float64(l.Size)
		left = l.Size - loaded
	} else if used := l.usedMem.Load(); used > 0 { // a bad guess of the file's size
		percent = min(100*float64(loaded)/float64(used), 99.99)
		left = max(used-loaded, 1)
	}
	elapsed := int64(time.Since(l.Began) / time.Second)
	if elapsed == 0 {
		return percent, 1
	}
	return percent, elapsed * left / (loaded + 1)
}

// Limits are the thresholds of packed values.
func (s *Service) Limits() *rdb.Limits {
	p := &s.settings.PackedLimits
	return &rdb.Limits{
		HashEntries: int(p.HashMaxListpackEntries.Load()), HashValue: int(p.HashMaxListpackValue.Load()),
		ListSize:   int(p.ListMaxListpackSize.Load()),
		ListDepth:  int(p.ListCompressDepth.Load()),
		ListPlain:  int(s.debug.PlainFrom.Load()),
		IntsetLen:  int(p.SetMaxIntsetEntries.Load()),
		SetEntries: int(p.SetMaxListpackEntries.Load()), SetValue: int(p.SetMaxListpackValue.Load()),
		ZSetEntries: int(p.ZSetMaxListpackEntries.Load()), ZSetValue: int(p.ZSetMaxListpackValue.Load()),
	}
}

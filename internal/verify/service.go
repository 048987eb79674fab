package verify

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/verify/digest"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/resp"
)

const (
	maxJobs     = 4
	resultLife  = 10 * time.Minute
	maxJSONSize = 16 << 10 // of a request or a message
)

// Options are the dependencies of a Service. All are required.
type Options struct {
	Keyspace  *keyspace.Keyspace
	Config    *config.Config
	Log       *redislog.Logger
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Tasks     *sync.WaitGroup
	// Leading reports whether the node is a primary that has replicas and may append to its stream. It does not wait.
	Leading func() bool
	// Retain keeps a copy of the node's data, and returns its directory. Discard marks a replica as diverged. Both may wait.
	Retain  func() (dir string, err error)
	Discard func() error
}

// Service is a node's part in verifications.
type Service struct {
	o            Options
	reconfigured chan struct{}

	mu       sync.Mutex
	jobs     []*job // the oldest is first
	status   Status
	expected time.Time // since when a scheduled verdict is awaited
	retry    bool      // a snapshot has prevented the last scheduled verification

	unreported bool // the primary has not been told of a mismatch; a full resynchronization does not reset it
}

// job is one scan, or one step of a repair. The service's mutex guards it.
type job struct {
	id    uint64
	reply []byte // the encoded digest.Result; nil while it runs

	// Only on a replica.
	scan         *snapshot.Scan
	own, primary *uint64 // the sums
}

// New returns a Service. Call Run for the schedule.
func New(o Options) *Service {
	s := &Service{o: o, reconfigured: make(chan struct{}, 1), expected: time.Now()}
	o.Config.Hook(intervalDirective, s.reschedule)
	return s
}

// Replconf executes a REPLCONF with one of the options of package digest, and reports whether args are one. It does not wait.
func (s *Service) Replconf(w *resp.Writer, args [][]byte) bool {
	if len(args) != 3 {
		return false
	}
	var work func(digest.Request) digest.Result
	switch strings.ToLower(string(args[1])) {
	case digest.OptionStart:
		work = func(r digest.Request) digest.Result { return s.lead(message{Request: r}) }
	case digest.OptionRetain:
		work = s.retain
	case digest.OptionDiscard:
		work = func(digest.Request) digest.Result { return resultOf(s.o.Discard()) }
	case digest.OptionResult:
	default:
		return false
	}
	m, valid := parse(args[2])
	switch {
	case !valid:
		w.Error("ERR Invalid verification request. Use 'clusternode cluster verify'")
	case work == nil:
		w.Bulk(s.result(m.ID))
	default:
		if j := s.add(m.ID); j != nil {
			s.o.Tasks.Go(func() { s.finish(j, work(m.Request)) })
		}
		w.Bulk(s.result(m.ID))
	}
	return true
}

func (s *Service) retain(digest.Request) digest.Result {
	dir, err := s.o.Retain()
	r := resultOf(err)
	r.Retained = dir
	return r
}

func resultOf(err error) digest.Result {
	switch {
	case err == nil:
		return digest.Result{State: digest.Done}
	case errors.Is(err, snapshot.ErrBusy):
		return digest.Result{State: digest.Busy}
	}
	return digest.Result{State: digest.Failed, Reason: err.Error()}
}

func encode(r digest.Result) []byte {
	r.Version = digest.Version
	text, _ := json.Marshal(r) // no field can fail
	return text
}

func (s *Service) findLocked(id uint64) *job {
	for _, j := range s.jobs {
		if j.id == id {
			return j
		}
	}
	return nil
}

// add returns nil if the job exists, or if too many are running.
func (s *Service) add(id uint64) *job {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.findLocked(id) != nil {
		return nil
	}
	if len(s.jobs) == maxJobs {
		oldest := slices.IndexFunc(s.jobs, func(j *job) bool { return j.reply != nil })
		if oldest < 0 {
			return nil
		}
		s.jobs = slices.Delete(s.jobs, oldest, oldest+1)
	}
	j := &job{id: id}
	s.jobs = append(s.jobs, j)
	return j
}

func (s *Service) finish(j *job, r digest.Result) {
	reply := encode(r)
	s.mu.Lock()
	defer s.mu.Unlock()
	j.reply, j.scan = reply, nil
	if r.State != digest.Done || r.Sums == nil && r.Listed == nil {
		return
	}
	id := j.id
	time.AfterFunc(resultLife, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if j := s.findLocked(id); j != nil {
			j.reply = encode(resultOf(errors.New("the result has expired")))
		}
	})
}

func (s *Service) result(id uint64) []byte {
	idle := s.o.Snapshots.Idle()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch j := s.findLocked(id); {
	case j == nil && idle:
		return encode(digest.Result{State: digest.Unknown})
	case j == nil:
		return encode(digest.Result{State: digest.Busy})
	case j.reply == nil:
		return encode(digest.Result{State: digest.Running})
	default:
		return j.reply
	}
}

// hash runs the scan that m has begun.
func hash(scan *snapshot.Scan, m message) digest.Result {
	table := digest.NewTable(m.Time, m.List)
	if err := scan.Run(table.Add); err != nil {
		return resultOf(err)
	}
	for _, l := range scan.Functions.Libraries() {
		table.AddLibrary(l.Name, l.Code)
	}
	r := table.Result()
	if m.Scheduled { // nobody fetches them
		r.Sums = nil
	}
	return r
}

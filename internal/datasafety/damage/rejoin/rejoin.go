package rejoin

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/netx"
	"clusternode/internal/netx/tlsstate"
	"clusternode/internal/redislog"
	"clusternode/internal/vfs"
)

const (
	// The pause between two rounds of questions grows from askFirst to askLast.
	askFirst = 250 * time.Millisecond
	askLast  = 5 * time.Second
	// remindEvery is how often the log repeats what the node waits for.
	remindEvery = 5 * time.Minute
	// maxRecent ends the loop of a disk that damages each new file.
	maxRecent = 10
	maxConf   = 64 << 20
)

// Options describe a node whose server has ended.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	Cause  error // why it has ended
	// Waiting gets the node's status after each round of questions.
	Waiting func(status string)
}

// Applies reports whether the autopilot recovers from the error with which a server has ended.
func Applies(cfg *config.Config, err error) bool {
	if damage.Of(err) == damage.None || !cfg.Bool("cluster-enabled") {
		return false
	}
	mode := cfg.String("cluster-autopilot")
	return mode != "no" && mode != "observe" && cfg.String("cluster-seeds") != ""
}

// CheckConf returns an error if the nodes.conf of a node that has run before is empty, and the autopilot can recover
// from that. Any other node takes an empty file for that of a new node, as Redis does.
func CheckConf(cfg *config.Config) error {
	path := cfg.Path("cluster-config-file")
	empty := damage.Votes.Mark(fmt.Errorf("the cluster config file %s is empty, although a node has run here. "+
		"Put its content back, or move all files out of this directory to start as a new node", path))
	if !Applies(cfg, empty) {
		return nil
	}
	size, err := vfs.OS.Size(path)
	if _, noLock := os.Stat(path + ".lock"); err != nil || size > 0 || noLock != nil {
		return nil // the server reports an unreadable file
	}
	return empty
}

// waiter is one call of Run.
type waiter struct {
	Options
	tls    *tlsstate.State
	status atomic.Pointer[string]

	logged map[string]time.Time // when each obstacle was last logged
}

// Run returns nil once the damaged files are set aside, or the error of ctx. It changes no file before that.
func Run(ctx context.Context, o Options) error {
	o.Log.Warning("%v", o.Cause)
	o.Log.Warning("A file of this node is damaged. The autopilot sets its files aside and rejoins the cluster, " +
		"once a majority of the voters confirms that another node serves its shard.")
	unlock, err := lock(o.Config.Path("cluster-config-file") + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := &waiter{Options: o, tls: tlsstate.New(o.Config, o.Log, &tasks, ctx.Done()), logged: map[string]time.Time{}}
	w.status.Store(new("damaged_files: asking the cluster"))
	if err := w.tls.Open(); err != nil {
		return err
	}
	closeProbes, err := w.serveProbes()
	if err != nil {
		return err
	}
	defer closeProbes()
	self := readSelf(o.Config)
	for round := 0; ; round++ {
		why := self.judge(w.askAll(ctx))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if why == (obstacle{}) {
			why = w.setAside()
		}
		if why == (obstacle{}) {
			return nil
		}
		w.report(why)
		if !netx.Sleep(ctx.Done(), min(askFirst*time.Duration(1+round/4), askLast)) {
			return ctx.Err()
		}
	}
}

// lock takes the lock of nodes.conf, so that no other process uses the files. A node with a full disk runs without it.
func lock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o644)
	if vfs.NoRoom(err) {
		return func() {}, nil
	}
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, fmt.Errorf("cannot lock %s, so another node may be using these files: %w", path, err)
	}
	return func() { f.Close() }, nil
}

func readSelf(cfg *config.Config) self {
	text, _ := vfs.ReadFile(vfs.OS, cfg.Path("cluster-config-file"), maxConf) // judge asks for more without it
	s := parseSelf(text)
	for _, port := range []string{"port", "tls-port"} {
		if ip := cfg.String("cluster-announce-ip"); ip != "" && cfg.Int("cluster-announce-"+port) == 0 &&
			cfg.Int(port) != 0 {
			s.addresses = append(s.addresses, net.JoinHostPort(ip, strconv.FormatInt(cfg.Int(port), 10)))
		}
	}
	return s
}

// setAside moves the files, or returns what prevents that.
func (w *waiter) setAside() obstacle {
	dir := aside.In(vfs.OS, w.Config)
	if count := aside.Recent(dir.List(), time.Now()); count >= maxRecent {
		return obstacle{
			fmt.Sprintf("an operator, because it has set damaged files aside %d times in 7 days", count),
			"Replace its disk. To try this disk again, delete the damaged-* directories in " +
				w.Config.String("dir") + ".",
		}
	}
	set, err := dir.Move(w.Cause, time.Now())
	if err != nil {
		return obstacle{"a disk on which it can move its files: " + config.Reason(err).Error(),
			"Free, repair or replace the disk."}
	}
	id := "its ID"
	if damage.Of(w.Cause) == damage.Votes {
		id = "a new ID, because it may have forgotten a vote"
	}
	w.Log.Warning("The cluster serves without this node. Its files have been moved to %s. 'clusternode cluster check' "+
		"warns if they may have writes that the shard lacks. The node rejoins with %s.", set, id)
	return obstacle{}
}

func (w *waiter) report(o obstacle) {
	status := "damaged_files: waiting for " + o.waitsFor
	w.status.Store(&status)
	w.Waiting(status)
	for text, at := range w.logged {
		if time.Since(at) >= remindEvery {
			delete(w.logged, text)
		}
	}
	if _, ok := w.logged[o.waitsFor]; !ok {
		w.logged[o.waitsFor] = time.Now()
		w.Log.Warning("This node keeps its damaged files, and is waiting for %s. %s", o.waitsFor, o.advice)
	}
}

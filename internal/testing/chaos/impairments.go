package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Impairment is a state in which a node is alive, but cannot do all of its work.
type Impairment string

// The impairments.
const (
	StuckInScript Impairment = "stuck in a script"
	Loading       Impairment = "loading"
	Slow          Impairment = "slow"
	Diverged      Impairment = "diverged"
	Starved       Impairment = "starved"
	DiskFull      Impairment = "on a full disk"
	DiskHung      Impairment = "on a hung disk"
)

// Impairments lists them all.
var Impairments = []Impairment{StuckInScript, Loading, Slow, Diverged, Starved, DiskFull, DiskHung}

// affectsDisk reports whether the node can save neither data nor a vote.
func (i Impairment) affectsDisk() bool { return i == DiskFull || i == DiskHung }

// A starved node runs for a tenth of the time. A slow one is blocked for most of it, but never for long.
const (
	starvedStop, starvedRun = 360 * time.Millisecond, 40 * time.Millisecond
	slowCommand, slowPause  = "0.15", 20 * time.Millisecond
)

// impair begins an impairment that lasts until end is called. key belongs to the node's shard, and clients write to it.
func (n *Node) impair(how Impairment, key string) (end func()) {
	n.c.t.Helper()
	n.c.tell("%s is %s", n, how)
	switch how {
	case StuckInScript:
		return n.runEndlessScript(key)
	case Loading:
		return n.loadSlowly()
	case Slow:
		return n.c.keepDoing(func() {
			_, _ = n.ask(answerTime, "DEBUG", "SLEEP", slowCommand) // a fault may have hit the node
			time.Sleep(slowPause)
		})
	case Diverged:
		return n.diverge(key)
	case Starved:
		return n.c.keepDoing(func() {
			_ = n.Signal(syscall.SIGSTOP) // the only error is that the process has ended
			time.Sleep(starvedStop)
			_ = n.Signal(syscall.SIGCONT)
			time.Sleep(starvedRun)
		})
	case DiskFull:
		return n.c.fillVolume(volumeIn(n.Dir))
	}
	return n.c.disks.hang(n.PID())
}

// keepDoing repeats a step in the background until stop is called or the test ends.
func (c *Cluster) keepDoing(step func()) (stop func()) {
	over := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-over:
				return
			default:
				step()
			}
		}
	})
	stop = sync.OnceFunc(func() {
		close(over)
		running.Wait()
	})
	c.t.Cleanup(stop)
	return stop
}

// runEndlessScript locks the key's slot with a read-only script, so a replica stops applying its primary's writes.
func (n *Node) runEndlessScript(key string) (kill func()) {
	n.c.t.Helper()
	conn, err := n.c.dial(n.Addr, Tenant{}, 10*Patience)
	n.c.must(err)
	n.c.t.Cleanup(func() { conn.Close() })
	_, err = conn.Do("READONLY")
	n.c.must(err)
	ended := make(chan reply, 1)
	go func() {
		v, _ := conn.Do("EVAL_RO", "while true do end", "1", key) // a change of roles may close the connection
		ended <- v
	}()
	return func() {
		n.c.until("end of the script on "+n.Name, func() string {
			select {
			case v := <-ended:
				if v.IsError() && !strings.Contains(v.Str, "killed") {
					n.c.t.Fatalf("the script did not run on %s: %s", n, v.Str)
				}
				return ""
			default:
				_, err := n.ask(answerTime, "SCRIPT", "KILL")
				return fmt.Sprint("SCRIPT KILL: ", err)
			}
		})
	}
}

// loadSlowly restarts the node with a load that ends only when finish is called.
func (n *Node) loadSlowly() (finish func()) {
	n.c.t.Helper()
	n.c.until("keys in the AOF base of "+n.Name, func() string { // key-load-delay applies only to those
		_, err := n.ask(Patience, "BGREWRITEAOF")
		if err != nil {
			return err.Error()
		}
		return ""
	})
	n.c.until("AOF rewrite of "+n.Name, func() string {
		info := n.Do("INFO", "persistence").Str
		return differs(info, "aof_rewrite_in_progress", "0") + differs(info, "aof_rewrite_scheduled", "0")
	})
	n.Kill()
	settings := filepath.Join(n.Dir, settingsFile)
	usual, err := os.ReadFile(settings)
	n.c.must(err)
	n.c.must(os.WriteFile(settings, fmt.Appendf(nil, "%skey-load-delay 2000000000\n", usual), 0o644))
	n.c.must(n.Spawn())
	n.silent = false
	n.c.until("load of "+n.Name, func() string {
		_, err := n.ask(answerTime, "DBSIZE")
		if err == nil || !strings.Contains(err.Error(), "LOADING") {
			return fmt.Sprint("DBSIZE: ", err)
		}
		return ""
	})
	n.c.must(os.WriteFile(settings, usual, 0o644))
	return func() { n.Do("CONFIG", "SET", "key-load-delay", "0") }
}

// diverge gives a replica a string of its own, and has its primary push to a list of that name.
func (n *Node) diverge(key string) (resynchronize func()) {
	n.c.t.Helper()
	prefix := "{" + key + "}own"
	n.Do("DEBUG", "POPULATE", "1", prefix)
	n.Shard.Primary().Do("RPUSH", prefix+":0", "x")
	n.c.until("divergence of "+n.Name, func() string {
		if !strings.Contains(n.Log(), "diverged") { // INFO would miss it if the autopilot repairs it at once
			return "its log does not report it"
		}
		return ""
	})
	return func() { n.Do("CLIENT", "KILL", "TYPE", "master") }
}

// hangingDisks holds up the fsyncs of one process at a time.
type hangingDisks struct {
	mu   sync.Mutex
	pid  int // 0: no disk hangs
	held []func()
}

// hold implements the argument of holdSyncs.
func (d *hangingDisks) hold(thread int, proceed func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := os.Stat(fmt.Sprintf("/proc/%d/task/%d", d.pid, thread)); err != nil {
		proceed()
		return
	}
	d.held = append(d.held, proceed)
}

func (d *hangingDisks) hang(pid int) (resume func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pid = pid
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		for _, proceed := range d.held {
			proceed()
		}
		d.pid, d.held = 0, nil
	}
}

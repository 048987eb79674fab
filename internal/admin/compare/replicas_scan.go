package compare

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/verify/digest"
)

const maxPoll = 200 * time.Millisecond

var (
	errBusy     = errors.New("it is busy with snapshots or another verification. Try again later, or raise --timeout")
	errRelease  = errors.New("its release does not support this verification. Run the same release on the nodes and for this tool")
	errLinkDown = errors.New("it is not connected to its primary")
	errMissed   = errors.New("it has restarted, resynchronized or changed its role during the verification")
)

// outcome is a node's answer about a job.
type outcome struct {
	digest.Result
	err error
}

func (o outcome) busy() bool { return errors.Is(o.err, errBusy) }

func ask(n *topology.Node, option string, r digest.Request) (o outcome) {
	if n.Conn == nil {
		return outcome{err: fmt.Errorf("it is unreachable: %w", n.Err)}
	}
	request, _ := json.Marshal(r) // no field can fail
	reply, err := n.Conn.Text("REPLCONF", option, string(request))
	switch {
	case strings.Contains(client.ErrorReply(err), "Unrecognized REPLCONF"):
		o.err = errRelease
	case err != nil:
		o.err = err
	case json.Unmarshal([]byte(reply), &o.Result) != nil || o.Version != digest.Version:
		o.err = errRelease
	case o.State == digest.Busy:
		o.err = errBusy
	case o.State == digest.Failed:
		o.err = errors.New(o.Reason)
	}
	return o
}

// pause waits before the next poll of something that began earlier.
func (c *verification) pause(began time.Time) error {
	return sleep(c.access.Ctx, min(time.Millisecond+time.Since(began)/4, maxPoll))
}

// runJob sends a request, and waits until its job has ended.
func (c *verification) runJob(n *topology.Node, option string, r digest.Request) outcome {
	o := ask(n, option, r)
	for began := time.Now(); o.err == nil && o.State == digest.Running; {
		if o.err = c.pause(began); o.err == nil {
			o = ask(n, digest.OptionResult, digest.Request{ID: r.ID})
		}
	}
	if o.err == nil && o.State != digest.Done {
		o.err = errMissed
	}
	return o
}

// scan has a primary and its replicas hash or list their keys at one offset. It repeats that while snapshots interfere.
func (c *verification) scan(primary *member, replicas []*member, list []uint16) (of outcome, others []outcome) {
	for began, told := time.Now(), false; ; {
		last := time.Since(began) >= c.o.Timeout
		of, others = c.scanOnce(primary, replicas, digest.Request{ID: rand.Uint64(), List: list}, last)
		if last || !slices.ContainsFunc(others, outcome.busy) || c.pause(began) != nil {
			return of, others
		}
		if !told && time.Since(began) > time.Second {
			told = true
			c.o.Waiting(fmt.Errorf("a snapshot is in progress in the shard of %s", primary.Addr))
		}
	}
}

// scanOnce gives an error of the primary to all replicas. With despiteBusy, a busy replica does not hold up the others.
func (c *verification) scanOnce(primary *member, replicas []*member, r digest.Request, despiteBusy bool) (of outcome, others []outcome) {
	probe := digest.Request{ID: r.ID}
	if of = ask(primary.Node, digest.OptionResult, probe); of.err != nil {
		return of, failAll(of, len(replicas))
	}
	for _, m := range replicas {
		o := ask(m.Node, digest.OptionResult, probe)
		if o.err == nil {
			o.err = c.awaitOffset(m.Node, 0)
		}
		if o.busy() && !despiteBusy {
			return o, slices.Repeat([]outcome{o}, len(replicas))
		}
		others = append(others, o)
	}
	if !slices.ContainsFunc(others, func(o outcome) bool { return o.err == nil }) {
		return of, others
	}
	if of = c.runJob(primary.Node, digest.OptionStart, r); of.err != nil {
		return of, failAll(of, len(replicas))
	}
	for i, m := range replicas {
		if others[i].err == nil {
			others[i].err = c.awaitOffset(m.Node, of.End)
		}
		if others[i].err == nil {
			others[i] = c.runJob(m.Node, digest.OptionResult, probe)
		}
	}
	return of, others
}

func failAll(primary outcome, replicas int) []outcome {
	return slices.Repeat([]outcome{{err: fmt.Errorf("its primary cannot take part: %w", primary.err)}}, replicas)
}

// awaitOffset waits for as long as a replica is connected and makes progress.
func (c *verification) awaitOffset(n *topology.Node, want int64) error {
	began := time.Now()
	for previous, advanced := int64(-1), began; ; {
		info, err := n.Conn.Text("INFO", "replication")
		switch offset := client.InfoNumber(info, "slave_repl_offset"); {
		case err != nil:
			return err
		case client.InfoField(info, "master_link_status") != "up":
			return errLinkDown
		case offset >= want:
			return nil
		case offset != previous:
			previous, advanced = offset, time.Now()
		case time.Since(advanced) > c.o.Timeout:
			return fmt.Errorf("it has stopped at replication offset %d, before %d", offset, want)
		}
		if err := c.pause(began); err != nil {
			return err
		}
	}
}

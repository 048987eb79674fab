//go:build oracle

package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"clusternode/internal/testing/searchmodel"
	"clusternode/internal/testing/testserver"
)

const searchKeys = 240 // of each client

// searchLoad has clients that write, query and compare each reply with their model. Meanwhile, other connections
// change a field of the same documents on which no result depends.
type searchLoad struct {
	t       *testing.T
	c       *Cluster
	ctx     context.Context
	clients []*searchClient
	stop    func()

	failed    atomic.Int64 // queries with an error or without a reply
	lastError atomic.Value
}

type searchClient struct {
	model  *searchmodel.Model
	agreed atomic.Int64
}

// roamer is a set of connections, of which each command uses a random one.
type roamer struct {
	c        *Cluster
	as       Tenant
	addrs    []string
	readOnly bool
	conns    map[string]*testserver.Conn
}

func (r *roamer) do(args []string) (v reply, err error) {
	addr := r.addrs[rand.IntN(len(r.addrs))]
	conn := r.conns[addr]
	if conn == nil {
		// A write that has timed out could overtake its successor, so the timeout is longer than any fault.
		if conn, err = r.c.dial(addr, r.as, Patience); err != nil {
			return v, err
		}
		if r.conns[addr] = conn; r.readOnly {
			_, err = conn.Do("READONLY")
		}
	}
	if err == nil {
		v, err = conn.Do(args...)
	}
	if err != nil {
		conn.Close()
		delete(r.conns, addr)
	} else if v.IsError() {
		err = fmt.Errorf("%s: %s", addr, v.Str)
	}
	return v, err
}

func (l *searchLoad) roam(as Tenant, proxy bool) *roamer {
	r := &roamer{c: l.c, as: as, conns: map[string]*testserver.Conn{}}
	for _, n := range l.c.Nodes {
		if proxy {
			r.addrs = append(r.addrs, n.ProxyAddr())
		} else {
			r.addrs = append(r.addrs, n.Addr)
		}
	}
	l.t.Cleanup(func() {
		for _, conn := range r.conns {
			conn.Close()
		}
	})
	return r
}

// startSearchLoad starts a cluster client, another with READONLY, a proxy client, and one for each tenant.
func startSearchLoad(t *testing.T, c *Cluster, seed uint64) *searchLoad {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	l := &searchLoad{t: t, c: c, ctx: ctx, stop: func() { cancel(); running.Wait() }}
	readers := []*roamer{l.roam(Tenant{}, false), l.roam(Tenant{}, false)}
	readers[1].readOnly = true
	for _, tenant := range append([]Tenant{{}}, c.tenants...) {
		r := l.roam(tenant, true)
		_, err := r.do(searchmodel.Create())
		c.must(err)
		readers = append(readers, r)
	}
	for i, reader := range readers {
		client := &searchClient{model: searchmodel.New(fmt.Sprint("client", i), searchKeys, seed+uint64(i))}
		client.model.MaxTTL = time.Second
		l.clients = append(l.clients, client)
		writer, toucher := l.roam(reader.as, true), l.roam(reader.as, true)
		running.Go(func() { l.run(client, writer, reader) })
		running.Go(func() {
			for l.pause() {
				_, _ = toucher.do(client.model.Touch(rand.IntN(searchKeys))) // no result depends on it
			}
		})
	}
	t.Cleanup(l.stop)
	l.awaitProgress()
	return l
}

// pause leaves CPU time to the nodes, and reports whether the load continues.
func (l *searchLoad) pause() bool {
	time.Sleep(10 * time.Millisecond)
	return l.ctx.Err() == nil
}

func (l *searchLoad) run(client *searchClient, writer, reader *roamer) {
	m := client.model
	for writes := m.Fill(); l.pause(); writes = m.Write() {
		for len(writes) > 0 {
			if _, err := writer.do(writes[0]); err == nil {
				writes = writes[1:]
			} else if !l.pause() {
				return
			}
		}
		q, sent := m.Query(), time.Now()
		v, err := reader.do(q.Args)
		if err != nil {
			l.failed.Add(1)
			l.lastError.Store(err.Error())
			continue
		}
		if decided, err := m.Check(q, v, sent, time.Now()); err != nil {
			l.t.Errorf("at %v: %v", time.Since(l.c.began), err)
			return
		} else if decided {
			client.agreed.Add(1)
		}
	}
}

// progress returns a function that reports whether every client has had ten more correct replies.
func (l *searchLoad) progress() (made func() bool) {
	wanted := map[*searchClient]int64{}
	for _, client := range l.clients {
		wanted[client] = client.agreed.Load() + 10
	}
	return func() bool {
		if l.t.Failed() {
			l.t.FailNow()
		}
		for client, count := range wanted {
			if client.agreed.Load() < count {
				return false
			}
		}
		return true
	}
}

func (l *searchLoad) awaitProgress() { l.repeatUntilProgress(func() {}) }

func (l *searchLoad) repeatUntilProgress(step func()) {
	made := l.progress()
	l.c.until("correct replies for every client", func() string {
		if step(); made() {
			return ""
		}
		return fmt.Sprint("the last error is ", l.lastError.Load())
	})
	var agreed int64
	for _, client := range l.clients {
		agreed += client.agreed.Load()
	}
	l.c.tell("%d queries have agreed with the model, and %d have failed (%v)", agreed, l.failed.Load(), l.lastError.Load())
}

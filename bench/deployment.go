//go:build linux

package main

import (
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// deployment is a way to run a server, with the workloads that are measured in it.
type deployment struct {
	name        string // empty for a plain standalone server
	args        []string
	ifKnown     [2]string // a directive and its value, for the builds of clusternode that have it
	replica     bool
	replicaArgs []string
	tls         bool
	workloads   []workload
}

func (d deployment) title(w workload) string {
	title := w.name
	if w.pipeline > 1 {
		title += ", pipeline " + strconv.Itoa(w.pipeline)
	}
	if d.name != "" {
		title = d.name + ": " + title
	}
	return title
}

// target is a started deployment.
type target struct {
	*running
	addr    string // where the load connects
	tls     *tls.Config
	certs   string // a temporary directory
	replica *running
	aof     bool
}

func (d deployment) start(ct contender) (_ *target, err error) {
	t := &target{aof: slices.Contains(d.args, "--appendonly")}
	defer func() {
		if err != nil {
			t.close()
		}
	}()
	args := slices.Clone(d.args)
	if name, value := d.ifKnown[0], d.ifKnown[1]; name != "" && ct.clusternode {
		known, err := ct.knows(name)
		if err != nil {
			return nil, err
		}
		if known {
			args = append(args, "--"+name, value)
		}
	}
	if d.tls {
		if args, err = t.prepareTLS(args); err != nil {
			return nil, err
		}
	}
	if d.replica {
		args = append(args, "--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica 0 0 0")
	}
	if t.running, err = ct.startNow(args...); err != nil {
		return nil, err
	}
	if !d.tls {
		t.addr = t.Addr
	}
	if !d.replica {
		return t, nil
	}
	if t.replica, err = ct.startNow(d.replicaArgs...); err != nil {
		return nil, err
	}
	if err := t.replica.follows(t.running); err != nil {
		return nil, err
	}
	return t, t.replica.awaitInfo("replication", "master_link_status:up")
}

// prepareTLS creates certificates, and adds the directives for TLS 1.3 with AES-128 and client certificates.
func (t *target) prepareTLS(args []string) (_ []string, err error) {
	if t.certs, err = os.MkdirTemp("", "bench-tls"); err != nil {
		return nil, err
	}
	files, err := certgen.WriteFiles(t.certs)
	if err != nil {
		return nil, err
	}
	port, err := testserver.FreePort()
	if err != nil {
		return nil, err
	}
	t.addr, t.tls = "127.0.0.1:"+strconv.Itoa(port), files.ClientConfig()
	return slices.Concat(args, files.Args(), []string{"--tls-port", strconv.Itoa(port),
		"--tls-ciphersuites", "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"}), nil
}

// drain waits for the replica and the disk, so that their remaining work does not slow the next workload.
func (t *target) drain() error {
	if t.aof {
		unix.Sync()
	}
	if t.replica == nil {
		return nil
	}
	v, err := t.do("INFO", "replication")
	if err != nil {
		return err
	}
	return t.replica.awaitOffset(infoInt(v.Str, "master_repl_offset:"))
}

func (t *target) close() {
	for _, r := range []*running{t.replica, t.running} {
		if r != nil {
			r.Kill()
		}
	}
	if t.certs != "" {
		os.RemoveAll(t.certs)
	}
}

func closeAll(targets []*target) {
	for _, t := range targets {
		if t != nil {
			t.close()
		}
	}
}

// awaitOffset waits until a replica has applied the stream up to an offset.
func (r *running) awaitOffset(offset int64) error {
	for range poll.Every(5*time.Millisecond, longest) {
		v, err := r.do("INFO", "replication")
		if err != nil || infoInt(v.Str, "slave_repl_offset:") >= offset {
			return err
		}
	}
	return fmt.Errorf("%s: the replica did not reach offset %d in %s", r.Binary.Name, offset, longest)
}

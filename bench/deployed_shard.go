//go:build linux

package main

import (
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// secureShardSize is the number of nodes in the smallest set-up of `clusternode init`.
const secureShardSize = 3

// secureShard is a cluster of one shard, whose nodes have an AOF and use TLS on all connections.
type secureShard struct {
	dir      string
	nodes    []*testserver.Server
	primary  *testserver.Server
	tls      *tls.Config
	password string
}

func (s *secureShard) start(ct contender) (err error) {
	if s.dir, err = os.MkdirTemp("", "bench-shard"); err != nil {
		return err
	}
	if ct.clusternode {
		err = s.startOurs(ct)
	} else {
		err = s.startPeer(ct)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", ct.bin.Name, err)
	}
	return nil
}

func (s *secureShard) launch(ct contender, opts testserver.Options) error {
	opts.TLS = s.tls
	opts.Args = append(opts.Args, "--auto-aof-rewrite-percentage", "0")
	node, err := ct.launch(opts)
	if err == nil {
		s.nodes = append(s.nodes, node)
	}
	return err
}

// startOurs runs the files that init writes. Only the ports that it derives are replaced, because they may be in use.
func (s *secureShard) startOurs(ct contender) error {
	const portsPerNode = 4
	first, err := testserver.FreePorts(portsPerNode * secureShardSize)
	if err != nil {
		return err
	}
	out := filepath.Join(s.dir, "init")
	args := []string{"init", "--out", out}
	for i := range secureShardSize {
		args = append(args, fmt.Sprint("127.0.0.1:", first+i))
	}
	if text, err := exec.Command(ct.bin.Path, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("init: %w\n%s", err, text)
	}
	s.tls = &tls.Config{InsecureSkipVerify: true} // the nodes are our own children
	for i := range secureShardSize {
		port, folder := first+i, filepath.Join(out, fmt.Sprint("127.0.0.1-", first+i))
		opts := testserver.Options{Verb: filepath.Join(folder, "clusternode.conf"), Port: port, Dir: filepath.Join(folder, "data")}
		for j, name := range []string{"--proxy-tls-port", "--metrics-port", "--dashboard-port"} {
			opts.Args = append(opts.Args, name, fmt.Sprint(port+(j+1)*secureShardSize))
		}
		conf, err := os.ReadFile(opts.Verb)
		if err != nil {
			return err
		}
		s.password = strings.TrimPrefix(regexp.MustCompile(`requirepass \w+`).FindString(string(conf)), "requirepass ")
		if err := s.launch(ct, opts); err != nil {
			return err
		}
	}
	return s.awaitPrimary(fmt.Sprint("in_sync_replicas:", secureShardSize-1))
}

func (s *secureShard) startPeer(ct contender) error {
	files, err := certgen.WriteFiles(s.dir)
	if err != nil {
		return err
	}
	s.tls = files.ClientConfig()
	args := slices.Concat(files.Args(), ct.args, []string{
		"--cluster-enabled", "yes", "--cluster-node-timeout", "2000", "--appendonly", "yes", "--repl-diskless-sync-delay", "0",
		"--tls-cluster", "yes", "--tls-replication", "yes",
		"--tls-ciphersuites", "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256",
	})
	for range secureShardSize {
		if err := s.launch(ct, testserver.Options{Args: args}); err != nil {
			return err
		}
	}
	if err := testserver.Form(testserver.Shards(1), s.nodes...); err != nil {
		return err
	}
	for _, replica := range s.nodes[1:] {
		if err := testserver.Replicate(replica, s.nodes[0]); err != nil {
			return err
		}
	}
	return s.awaitPrimary("state=online")
}

// awaitPrimary finds the node that accepts writes, has all replicas, and has a text in INFO replication.
func (s *secureShard) awaitPrimary(text string) error {
	for range poll.Every(20*time.Millisecond, longest) {
		for _, node := range s.nodes {
			ready, err := s.isReady(node, text)
			if ready || err != nil {
				s.primary = node
				return err
			}
		}
	}
	return fmt.Errorf("no primary with %q after %s", text, longest)
}

func (s *secureShard) isReady(node *testserver.Server, text string) (bool, error) {
	c, err := node.Dial()
	if err != nil {
		return false, err
	}
	defer c.Close()
	if s.password != "" {
		if _, err := c.Do("AUTH", s.password); err != nil {
			return false, err
		}
	}
	info, err := c.Do("INFO", "replication")
	if err != nil || !strings.Contains(info.Str, text) || strings.Count(info.Str, "state=online") < secureShardSize-1 {
		return false, err
	}
	reply, err := c.Do("SET", "ready", "yes")
	return reply.Str == "OK", err
}

func (s *secureShard) close() {
	for _, node := range s.nodes {
		node.Kill()
	}
	if s.dir != "" {
		os.RemoveAll(s.dir)
	}
}

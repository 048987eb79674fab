//go:build linux

package main

import (
	"fmt"
	"os"
	"strconv"

	"clusternode/bench/load"
	"clusternode/internal/certgen"
	"clusternode/internal/testing/testserver"
)

// tls measures SET and GET over TLS 1.3 with client certificates. The CPU time includes the handshakes.
func (c *config) tls() error {
	dir, err := os.MkdirTemp("", "bench-tls")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	files, err := certgen.WriteFiles(dir)
	if err != nil {
		return err
	}
	// With this order both servers use AES-128.
	rs, err := startAll(c.contenders, append(files.Args(),
		"--tls-ciphersuites", "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256")...)
	if err != nil {
		return err
	}
	defer killAll(rs)
	addrs := map[*running]string{}
	for _, r := range rs {
		port, err := testserver.FreePort()
		if err != nil {
			return err
		}
		if _, err := r.do("CONFIG", "SET", "tls-port", strconv.Itoa(port)); err != nil {
			return err
		}
		addrs[r] = "127.0.0.1:" + strconv.Itoa(port)
		if err := r.fill(c.keys, 64); err != nil {
			return err
		}
	}
	for _, command := range []string{"SET", "GET hit"} {
		for _, pipeline := range []int{16, 1} {
			oc, s := opsCase{command, pipeline, 64, c.keys}, samples{}
			plan := load.Plan{TLS: files.ClientConfig(), Conns: c.conns, Pipeline: pipeline, Fill: oc.request(), For: c.each}
			for round := range c.rounds {
				for i := range rs {
					r := rs[(i+round)%len(rs)]
					plan.Addr, plan.Seed = addrs[r], uint64(round)
					if err := measure(s, r, plan); err != nil {
						return fmt.Errorf("%s: %w", oc, err)
					}
				}
			}
			c.report.add(Row{Section: "tls", Case: oc.String() + ": server CPU", Unit: "us/request", Values: s.medians("server CPU"), Less: true})
			c.report.add(Row{Section: "tls", Case: oc.String() + ": requests", Unit: "1/s", Values: s.medians("requests/s"), Load: largest(s.medians("load"))})
		}
	}
	return nil
}

//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strconv"
	"time"

	"clusternode/internal/testing/testserver"
)

const dashboardNodes = 30

// dashboard measures the time to the first state of an idle cluster, and the CPU time that viewers add.
func (c *config) dashboard() error {
	ours := c.contenders[0].bin
	var nodes []*running
	defer func() { killAll(nodes) }()
	create := []string{"cluster", "create", "--yes", "--replicas", "1"}
	for range dashboardNodes {
		s, err := testserver.Launch(ours, testserver.Options{Args: []string{"--cluster-enabled", "yes", "--cluster-slot-stats-enabled", "yes"}})
		if err != nil {
			return err
		}
		nodes, create = append(nodes, &running{Server: s}), append(create, s.Addr)
	}
	if out, err := exec.Command(ours.Path, create...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	port, err := testserver.FreePort()
	if err != nil {
		return err
	}
	if _, err := nodes[0].do("CONFIG", "SET", "dashboard-port", strconv.Itoa(port)); err != nil {
		return err
	}
	add := func(name, unit string, value float64) {
		c.report.add(Row{Section: "dashboard", Case: name, Unit: unit, Values: map[string]float64{ours.Name: value}, Single: true})
	}
	api, window := fmt.Sprintf("http://127.0.0.1:%d/api/v1/", port), 25*time.Duration(c.rounds)*c.each/2
	time.Sleep(window / 3) // the gossip about the new cluster ends
	for _, v := range []struct {
		name    string
		viewers int
		slots   bool
	}{{"no viewer", 0, false}, {"1 viewer", 1, false}, {"20 viewers", 20, false}, {"1 viewer of the slots' load", 1, true}} {
		if v.viewers == 1 && !v.slots {
			began := time.Now()
			if _, err := fetch(context.Background(), api+"state", ""); err != nil {
				return err
			}
			add("first state", "ms", float64(time.Since(began).Microseconds())/1000)
		}
		ctx, leave := context.WithCancelCause(context.Background())
		for range v.viewers {
			go func() { leave(follow(ctx, api+"state", time.Second)) }()
		}
		if v.slots {
			go func() { leave(follow(ctx, api+"slots?metric=load", 3*time.Second)) }()
		}
		serving, others, err := cpuShares(nodes, window)
		if leave(err); context.Cause(ctx) != context.Canceled {
			return context.Cause(ctx)
		}
		add(v.name+": CPU of the serving node", "%", serving)
		add(v.name+": CPU of all other nodes", "%", others)
	}
	return nil
}

// follow polls as the page does, until an error or the end of ctx.
func follow(ctx context.Context, url string, every time.Duration) (err error) {
	for tag := ""; err == nil; time.Sleep(every) {
		tag, err = fetch(ctx, url, tag)
	}
	return err
}

func fetch(ctx context.Context, url, tag string) (newTag string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	req.Header.Set("If-None-Match", tag)
	reply, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	if _, err = io.Copy(io.Discard, reply.Body); err == nil && reply.StatusCode >= http.StatusBadRequest {
		err = fmt.Errorf("%s: %s", url, reply.Status)
	}
	return reply.Header.Get("ETag"), err
}

// cpuShares returns the percentages of a core that the first node, and the others together, use in the next window.
func cpuShares(nodes []*running, window time.Duration) (first, others float64, err error) {
	for _, sign := range []float64{-1, 1} {
		for i, n := range nodes {
			used, err := processCPU(n.PID())
			if err != nil {
				return 0, 0, err
			}
			if share := sign * 100 * used.Seconds() / window.Seconds(); i == 0 {
				first += share
			} else {
				others += share
			}
		}
		if sign < 0 {
			time.Sleep(window)
		}
	}
	return first, others, nil
}

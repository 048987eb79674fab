//go:build linux

package main

import (
	"errors"
	"sync"
	"time"

	"clusternode/bench/load"
	"clusternode/internal/testing/appgen"
)

// idleWindow is the end of the idle phase, in which idle CPU is measured.
const idleWindow = 3 * time.Second

// usage is what one server needed for one application.
type usage struct {
	Server      string    `json:"server"`
	Empty       memoryUse `json:"empty"`
	Peak        memoryUse `json:"peak"`  // above Empty
	Final       memoryUse `json:"final"` // above Empty
	UsedMemory  int64     `json:"used_memory"`
	CPU         float64   `json:"cpu_seconds"`
	IdleCPU     float64   `json:"idle_cpu_percent"`
	HitRate     float64   `json:"hit_percent"`
	Expired     float64   `json:"expired_percent"`
	LongestWait float64   `json:"longest_wait_ms"`
	Errors      int64     `json:"errors"`
	FirstError  string    `json:"first_error,omitempty"`
	Replication string    `json:"replication_fault,omitempty"`
	LoadCPU     float64   `json:"load_cpu_seconds"`
}

// send spreads the requests over a period, and over the clients in turn. Like an application, a client waits for its
// replies before it sends its next batch, so a stall does not fill the server's buffers.
func (s *appServer) send(fill load.Filler, requests, pipeline int, period time.Duration) (load.Result, error) {
	return load.Run(load.Plan{Addr: s.addr, Conns: appgen.Clients, Pipeline: pipeline, Fill: fill, Count: int64(requests),
		Rate: float64(requests) / period.Seconds(), Tick: 5 * time.Millisecond, InFlight: 1})
}

// measure takes a server through all phases of an application.
func (u *unevenRun) measure(s *appServer, app appgen.App) (usage, error) {
	pid := s.nodes[0].PID()
	empty, errEmpty := familyMemory(pid)
	cpuAtStart, errStart := familyCPU(pid)
	peak := sync.OnceValue(watchFamily(pid))
	defer peak()

	generator := appgen.NewGenerator(app, s.login)
	replies, err := s.send(generator, app.Requests(), app.Pipeline, u.scaled(appgen.Active))
	if replies.Requests < int64(app.Requests()) { // error replies are a result, not a failure
		return usage{}, err
	}

	time.Sleep(u.scaled(appgen.Idle - idleWindow))
	cpuAtIdle, errIdle := familyCPU(pid)
	idleSince := time.Now()
	time.Sleep(u.scaled(idleWindow))
	cpuAtEnd, errEnd := familyCPU(pid)
	idle := time.Since(idleSince)

	final, errFinal := familyMemory(pid)
	highWater, errHigh := statusField(pid, "VmHWM:") // catches a peak between two samples
	info, errInfo := s.info(0)
	if err := errors.Join(errEmpty, errStart, errIdle, errEnd, errFinal, errHigh, errInfo); err != nil {
		return usage{}, err
	}
	result := usage{
		Server:      s.nodes[0].Binary.Name,
		Empty:       empty,
		Peak:        peak().atLeast(final).atLeast(memoryUse{Resident: highWater}).above(empty),
		Final:       final.above(empty),
		UsedMemory:  infoInt(info, "used_memory:"),
		CPU:         (cpuAtEnd - cpuAtStart).Seconds(),
		IdleCPU:     100 * (cpuAtEnd - cpuAtIdle).Seconds() / idle.Seconds(),
		HitRate:     100 - 100*float64(replies.Nulls)/float64(max(generator.Lookups(), 1)),
		LongestWait: 1000 * replies.Latency.Max().Seconds(),
		Errors:      replies.Errors,
		FirstError:  replies.FirstError,
		LoadCPU:     replies.CPU.Seconds(),
	}
	if result.Replication, err = s.replicationFault(info); err != nil {
		return usage{}, err
	}
	expired, err := s.expiredBytes(generator.Probes(), info)
	result.Expired = min(100*expired/float64(max(result.UsedMemory, 1)), 100)
	return result, err
}

// expiredBytes estimates the memory of the expired keys and fields that the server still held when it returned info.
func (s *appServer) expiredBytes(probes []*appgen.Probe, info string) (float64, error) {
	var total float64
	for _, probe := range probes {
		before := expirations(info)
		_, err := s.send(probe, probe.Requests, appgen.ProbePipeline, time.Millisecond)
		if err != nil {
			return 0, err
		}
		if info, err = s.info(0); err != nil {
			return 0, err
		}
		total += float64(expirations(info)-before) * probe.Bytes
	}
	return total, nil
}

// expirations counts the expired keys and hash fields. Redis and Valkey have different names for the latter.
func expirations(info string) int64 {
	return infoInt(info, "expired_keys:") + max(infoInt(info, "expired_subkeys:"), infoInt(info, "expired_fields:"))
}

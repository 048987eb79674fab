//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"clusternode/internal/testing/appgen"
)

const (
	driftCycles = 5
	maxDrift    = 1.02 // of the last cycle over the second; the first one fills the cache
)

// driftSeries is the memory of one server over time, including that of the empty server.
type driftSeries struct {
	Server string        `json:"server"`
	Stages []driftSample `json:"stages"`
}

type driftSample struct {
	Seconds float64   `json:"seconds"`
	Median  int       `json:"median_value_bytes"`
	Peak    memoryUse `json:"peak"`
	Final   memoryUse `json:"final"`
	CPU     float64   `json:"cpu_seconds"` // since the server started
}

// drift turns a cache over once per stage, with sizes that repeat in cycles, and checks that its memory does not grow.
func (u *unevenRun) drift(length time.Duration, maxMemory int64) error {
	const stages = driftCycles * appgen.DriftCycle
	servers := make([]appServer, len(u.contenders))
	series := make([]driftSeries, len(servers))
	fmt.Fprintf(u.out, "Resident MiB with maxmemory %dmb: at the end of each stage (anonymous), and its peak\n%8s %9s", maxMemory>>20, "seconds", "median B")
	for i, ct := range u.contenders {
		defer servers[i].stop()
		if err := servers[i].start(ct, appgen.App{MaxMemory: int(maxMemory), Policy: "allkeys-lru"}, placement{}); err != nil {
			return err
		}
		series[i].Server = ct.bin.Name
		fmt.Fprintf(u.out, " %26s", ct.bin.Name)
	}
	fmt.Fprintln(u.out)
	begun := time.Now()
	for stage := range stages {
		err := inParallel(len(servers), func(i int) error {
			sample, err := servers[i].turnOver(appgen.NewDriftStage(stage, maxMemory), length/time.Duration(stages))
			if err != nil {
				return fmt.Errorf("%s: %w", series[i].Server, err)
			}
			sample.Seconds = time.Since(begun).Seconds()
			series[i].Stages = append(series[i].Stages, sample)
			return nil
		})
		if err := errors.Join(err, saveJSON(u.jsonPath, series)); err != nil {
			return err
		}
		fmt.Fprintf(u.out, "%8.0f %9d", time.Since(begun).Seconds(), series[0].Stages[stage].Median)
		for _, s := range series {
			fmt.Fprintf(u.out, " %18s %7.1f", s.Stages[stage].Final, inMiB(s.Stages[stage].Peak.Resident))
		}
		fmt.Fprintln(u.out)
	}
	return summarizeDrift(u.out, series)
}

func (s *appServer) turnOver(stage *appgen.DriftStage, length time.Duration) (driftSample, error) {
	pid := s.nodes[0].PID()
	pipeline := min(max(64<<10/stage.Median, 4), 128)
	peak := watchFamily(pid)
	_, errLoad := s.send(stage, stage.Requests, pipeline, length)
	final, errMemory := familyMemory(pid)
	cpu, errCPU := familyCPU(pid)
	return driftSample{Median: stage.Median, Peak: peak().atLeast(final), Final: final, CPU: cpu.Seconds()}, errors.Join(errLoad, errMemory, errCPU)
}

// summarizeDrift prints the mean of each cycle. It returns errMissed if the first server's memory has drifted.
func summarizeDrift(w io.Writer, series []driftSeries) (err error) {
	for i, s := range series {
		var means [driftCycles]float64
		var peak int64
		for stage, sample := range s.Stages {
			means[stage/appgen.DriftCycle] += inMiB(sample.Final.Resident) / float64(appgen.DriftCycle)
			peak = max(peak, sample.Peak.Resident)
		}
		drift := means[driftCycles-1] / means[1]
		fmt.Fprintf(w, "%s: mean MiB per cycle %.1f, last / second %.3f, peak %.1f MiB, CPU %.1f s\n", s.Server, means, drift, inMiB(peak), s.Stages[len(s.Stages)-1].CPU)
		if i == 0 && drift > maxDrift {
			fmt.Fprintf(w, "MISS: the last cycle is above %g of the second\n", maxDrift)
			err = errMissed
		}
	}
	return err
}

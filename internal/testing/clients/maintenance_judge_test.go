//go:build clients

package clients

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The findings that are no error of a command.
const (
	lost    = "lost"
	doubled = "doubled"
	missed  = "missed without notice"
	skipped = "missed without notice, between two that arrived"
	stalled = "stalled" // The workload has not resumed after the change.
)

// noticeSlack is how far from a gap the client may report the interruption. Some report it for another connection to
// the same node.
const noticeSlack = time.Second

// cell is a client during a change.
type cell struct{ change, client string }

type finding struct {
	cell
	workload, text string
}

// verdict is what the clients of one cluster have seen.
type verdict struct {
	findings map[finding]int
	commands map[cell]int
	wait     map[cell]time.Duration // the longest of a command or a pipeline
	jobDelay map[cell]time.Duration // the longest from the reply of RPUSH to that of BLPOP
}

func newVerdict() *verdict {
	return &verdict{map[finding]int{}, map[cell]int{}, map[cell]time.Duration{}, map[cell]time.Duration{}}
}

// variableText matches what differs between two occurrences of an error: keys, addresses and numbers.
var variableText = regexp.MustCompile(`\{\d+\}[\w.-]+|(0x|@)[0-9a-f]+|\d+([.:]\d+)*`)

func (v *verdict) add(client string, r result, text string, count int) {
	if count > 0 {
		v.findings[finding{cell{r.change, client}, r.workload, variableText.ReplaceAllString(text, "N")}] += count
	}
}

// judge adds the results of a program that has ended.
func (v *verdict) judge(client string, results map[stream][]result) {
	for s, own := range results {
		switch s.workload {
		case "subscriber", "ssubscriber":
			v.judgeMessages(client, results[s.sender()], own)
			continue
		case "worker":
			v.judgeJobs(client, results[s.sender()], own)
		case "counter", "pipeline":
			v.judgeCounter(client, own)
		}
		for _, r := range own {
			c := cell{r.change, client}
			v.commands[c]++
			v.wait[c] = max(v.wait[c], r.wait)
			if r.err != "" && r.change != startup {
				v.add(client, r, r.err, 1)
			}
		}
	}
}

// judgeCounter expects each INCR to return one more than the last. One that failed in between may have been executed.
func (v *verdict) judgeCounter(client string, results []result) {
	last, failed := 0, 0
	for _, r := range results {
		if r.err != "" {
			failed++
			continue
		}
		v.add(client, r, lost, last+1-r.number)
		v.add(client, r, doubled, r.number-(last+1+failed))
		last, failed = r.number, 0
	}
}

// judgeJobs expects each acknowledged job once, except for those at the end that may still be in the queue.
func (v *verdict) judgeJobs(client string, pushed, popped []result) {
	arrivals, highest := map[int]time.Time{}, 0
	for _, r := range popped {
		if _, seen := arrivals[r.number]; seen && r.err == "" {
			v.add(client, r, doubled, 1)
		}
		arrivals[r.number], highest = r.at, max(highest, r.number)
	}
	for _, r := range pushed {
		if r.err != "" || r.number > highest {
			continue
		}
		if at, ok := arrivals[r.number]; ok {
			c := cell{r.change, client}
			v.jobDelay[c] = max(v.jobDelay[c], at.Sub(r.at))
		} else {
			r.workload = "worker"
			v.add(client, r, lost, 1)
		}
	}
}

// judgeMessages expects each acknowledged message between two that arrived, unless the client reported an interruption
// at that time.
func (v *verdict) judgeMessages(client string, published, received []result) {
	var messages, notices []result
	for _, r := range received {
		if r.err == "" {
			messages = append(messages, r)
		} else {
			notices = append(notices, r)
		}
	}
	// Messages that went through different nodes can overtake each other.
	slices.SortFunc(messages, func(a, b result) int { return a.number - b.number })
	for _, r := range published {
		i, arrived := slices.BinarySearchFunc(messages, r.number, func(m result, n int) int { return m.number - n })
		if r.err != "" || arrived || i == 0 || i == len(messages) {
			continue
		}
		from, to := messages[i-1].at.Add(-noticeSlack), messages[i].at.Add(noticeSlack)
		if !slices.ContainsFunc(notices, func(n result) bool { return n.at.After(from) && n.at.Before(to) }) {
			r.workload = messages[i].workload
			text := missed
			if messages[i].number-messages[i-1].number == 2 {
				text = skipped
			}
			v.add(client, r, text, 1)
		}
	}
}

func TestMaintenanceVerdict(t *testing.T) {
	const failure = 0
	results := map[stream][]result{}
	for workload, numbers := range map[string][]int{
		"counter":     {1, 2, 1, 2, 5},
		"pipeline":    {1, failure, 3, failure, 4},
		"producer":    {1, 2, 3, failure, 5, 6},
		"worker":      {1, 1, 3, 5},
		"publisher":   {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11},
		"subscriber":  {2, failure, 4, 5, 8, 10},
		"spublisher":  {1, 2, failure, 4},
		"ssubscriber": {2, 1, 4},
	} {
		s := stream{workload: workload}
		for i, number := range numbers {
			r := result{stream: s, number: number, at: time.Unix(int64(10*i), 0)}
			if number == failure {
				r.err = "MOVED 12 127.0.0.1:7000"
			}
			results[s] = append(results[s], r)
		}
	}
	v := newVerdict()
	v.judge("", results)
	require.Equal(t, map[finding]int{
		{workload: "counter", text: lost}:           2,
		{workload: "counter", text: doubled}:        2,
		{workload: "pipeline", text: "MOVED N N"}:   2,
		{workload: "producer", text: "MOVED N N"}:   1,
		{workload: "worker", text: lost}:            1,
		{workload: "worker", text: doubled}:         1,
		{workload: "subscriber", text: missed}:      2,
		{workload: "subscriber", text: skipped}:     1,
		{workload: "spublisher", text: "MOVED N N"}: 1,
	}, v.findings)
}

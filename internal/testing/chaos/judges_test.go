package chaos

import (
	"math"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

func TestJudgeLists(t *testing.T) {
	sent := [][]fate{
		{confirmed, confirmed, unanswered, acknowledged, rejected},
		{acknowledged, unanswered, acknowledged},
	}
	for _, tc := range []struct {
		name     string
		elements []string
		want     findings
	}{
		{"all there", []string{"0:0", "1:0", "0:1", "0:3", "1:2"}, findings{}},
		{"unanswered ones came late", []string{"0:0", "1:0", "0:1", "0:3", "0:2", "1:2", "1:1"}, findings{}},
		{"the primary alone had them", []string{"0:0", "0:1", "1:0"}, findings{Lost: []string{"0:3", "1:2"}}},
		{"a confirmed one is lost", []string{"0:0", "1:0", "0:3", "1:2"}, findings{LostConfirmed: []string{"0:1"}}},
		{"doubled", []string{"0:0", "0:1", "0:1", "1:0", "0:3", "1:2"}, findings{Twice: []string{"0:1"}}},
		{"out of order", []string{"0:1", "0:0", "1:0", "0:3", "1:2"}, findings{Disordered: []string{"0:0"}}},
		{"one was unanswered, and the next one acknowledged before it", []string{"0:0", "0:1", "0:2", "1:1", "1:0", "0:3", "1:2"}, findings{Disordered: []string{"1:0"}}},
		{"never sent, refused, of nobody", []string{"0:0", "0:1", "0:3", "0:4", "0:5", "1:0", "1:2", "2:0", "x"}, findings{Invented: []string{"0:4", "0:5", "2:0", "x"}}},
	} {
		require.Equal(t, tc.want, judge(sent, tc.elements), tc.name)
	}
	require.Equal(t, findings{LostCopied: []string{"0:1"}}, judge([][]fate{{copied, copied}}, []string{"0:0"}))
}

// op is an operation of a history in which time is a small number; to is 0 for what was never confirmed.
func op(client int, from, to int64, name string, value int64) porcupine.Operation {
	o := porcupine.Operation{ClientId: client, Call: from, Return: to, Input: action{name: name, value: value}, Output: result{value: value, known: true}}
	if to == 0 {
		o.Return, o.Output = math.MaxInt64, result{}
	}
	return o
}

func TestJudgeRegisters(t *testing.T) {
	for _, tc := range []struct {
		name    string
		history []porcupine.Operation
		want    porcupine.CheckResult
	}{
		{"one after the other", []porcupine.Operation{op(0, 1, 2, "GET", 0), op(0, 3, 4, "SET", 7), op(1, 5, 6, "INCR", 8), op(0, 7, 8, "GET", 8)}, porcupine.Ok},
		{"two at once, in either order", []porcupine.Operation{op(0, 1, 4, "SET", 7), op(1, 2, 3, "SET", 9), op(0, 5, 6, "GET", 7)}, porcupine.Ok},
		{"a stale read", []porcupine.Operation{op(0, 1, 2, "SET", 7), op(0, 3, 4, "SET", 9), op(1, 5, 6, "GET", 7)}, porcupine.Illegal},
		{"a lost increment", []porcupine.Operation{op(0, 1, 2, "INCR", 1), op(1, 3, 4, "INCR", 1)}, porcupine.Illegal},
		{"an open end that happened late", []porcupine.Operation{op(0, 1, 0, "SET", 7), op(1, 3, 4, "GET", 0), op(1, 5, 6, "GET", 7)}, porcupine.Ok},
		{"an open end that never happened", []porcupine.Operation{op(0, 1, 0, "INCR", 0), op(1, 3, 4, "GET", 0), op(1, 5, 6, "INCR", 1)}, porcupine.Ok},
		{"an open end that came and went", []porcupine.Operation{op(0, 1, 0, "SET", 7), op(1, 3, 4, "GET", 7), op(1, 5, 6, "GET", 0)}, porcupine.Illegal},
	} {
		require.Equal(t, tc.want, linearizable(tc.history), tc.name)
	}
}

func TestJudgeTurns(t *testing.T) {
	began := time.Now()
	from := func(first, last int) span {
		return span{firstAnswer: began.Add(time.Duration(first)), lastQuestion: began.Add(time.Duration(last))}
	}
	a, b := &Node{Name: "a1"}, &Node{Name: "a2"}
	next := &turn{node: b, epoch: 5, reads: from(19, 90), wrote: from(20, 90)}
	for _, tc := range []struct {
		name          string
		old           turn
		reads, writes time.Duration
	}{
		{"it ended before", turn{node: a, epoch: 1, reads: from(1, 18), wrote: from(1, 18)}, 0, 0},
		{"it was the same node", turn{node: b, epoch: 1, reads: from(1, 30), wrote: from(1, 30)}, 0, 0},
		{"it came back with a greater epoch", turn{node: a, epoch: 6, reads: from(91, 99), wrote: from(91, 99)}, 0, 0},
		{"it went on", turn{node: a, epoch: 1, reads: from(1, 35), wrote: from(1, 25)}, 15, 5},
		{"it still answered reads", turn{node: a, epoch: 1, reads: from(1, 35), wrote: from(1, 15)}, 15, 0},
		{"both have one epoch", turn{node: a, epoch: 5, reads: from(10, 21), wrote: from(10, 21)}, 1, 1},
	} {
		found := overlaps([]*turn{&tc.old, next})
		if tc.reads == 0 {
			require.Empty(t, found, tc.name)
			continue
		}
		require.Equal(t, []overlap{{old: &tc.old, next: next, reads: tc.reads, writes: tc.writes}}, found, tc.name)
	}
}

// TestPause: what is sent to a stopped node reaches it when it goes on.
func TestPause(t *testing.T) {
	var p pause
	p.begin()
	p.from = time.Now().Add(-time.Second)
	before, during := p.from.Add(-time.Second), p.from.Add(time.Millisecond)
	p.end()
	after := p.to.Add(time.Second)
	require.Equal(t, before, p.reached(before))
	require.Equal(t, p.to, p.reached(during))
	require.Equal(t, after, p.reached(after))
}

package chaos

import (
	"fmt"
	"strconv"
)

// proxyWrite is an RPUSH or an INCR of a proxy client. Each key has one writer, and an RPUSH appends its own index.
type proxyWrite struct {
	outcome    outcome
	connection int   // the writer's connections are numbered
	reply      int64 // the length of the list, or the value of the counter
}

// judgeJournal checks that a list has each acknowledged element once, at the position that its reply named.
func judgeJournal(writes []proxyWrite, list []string) []string {
	problems := judgeOrder(writes, list)
	for i, w := range writes {
		if w.outcome == done && (w.reply < 1 || w.reply > int64(len(list)) || list[w.reply-1] != strconv.Itoa(i)) {
			problems = append(problems, fmt.Sprintf("%d is lost from position %d", i, w.reply))
		}
	}
	return problems
}

// judgeOrder checks that elements are unique and in the order of their writes. Only a write without a reply may be
// overtaken, and only by one from a later connection.
func judgeOrder(writes []proxyWrite, elements []string) (problems []string) {
	seen, highest, highestOn := map[int]bool{}, -1, map[int]int{}
	for _, e := range elements {
		i, err := strconv.Atoi(e)
		if err != nil || i < 0 || i >= len(writes) {
			problems = append(problems, e+" was never sent")
			continue
		}
		w := writes[i]
		switch {
		case w.outcome == refused:
			problems = append(problems, e+" was refused, but executed")
		case seen[i]:
			problems = append(problems, e+" is repeated")
		case i < highestOn[w.connection] || i < highest && w.outcome == done:
			problems = append(problems, e+" is reordered")
		}
		seen[i], highest, highestOn[w.connection] = true, max(highest, i), max(highestOn[w.connection], i)
	}
	return problems
}

// judgeCounter checks that each acknowledged INCR counted once and in order, and each one without a reply at most once.
func judgeCounter(writes []proxyWrite, final int64) (problems []string) {
	var last, open int64
	observe := func(value, step int64) {
		switch extra := value - last - step; {
		case extra < 0:
			problems = append(problems, fmt.Sprintf("%d follows %d: an increment is lost or reordered", value, last))
		case extra > open:
			problems = append(problems, fmt.Sprintf("%d follows %d with %d replies missing: an increment is repeated", value, last, open))
		default:
			open -= extra
		}
		last = value
	}
	for _, w := range writes {
		switch w.outcome {
		case unsure:
			open++
		case done:
			observe(w.reply, 1)
		}
	}
	observe(final, 0)
	return problems
}

// judgePops checks a list with one consumer. taken has the popped elements, and then those that are left. Each of the
// unanswered pops may have taken one more.
func judgePops(writes []proxyWrite, taken []string, unanswered int) []string {
	problems, seen := judgeOrder(writes, taken), map[string]bool{}
	for _, e := range taken {
		seen[e] = true
	}
	var lost []int
	for i, w := range writes {
		if w.outcome == done && !seen[strconv.Itoa(i)] {
			lost = append(lost, i)
		}
	}
	if len(lost) > unanswered {
		problems = append(problems, fmt.Sprintf("%v are lost, and %d pops got no reply", lost, unanswered))
	}
	return problems
}

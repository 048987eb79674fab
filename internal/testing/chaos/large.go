package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// largeSizes exceed a memory page, a block of the replication stream and a backlog of 1 MiB.
var largeSizes = [...]int{20_000, 70_000, 1_100_000}

// largeValues overwrites one key of each size with numbered versions.
type largeValues struct {
	shard *Shard
	keys  [len(largeSizes)]string
	sent  [len(largeSizes)][]fate // by version
}

func newLargeValues(s *Shard) *largeValues {
	l := &largeValues{shard: s}
	for i, size := range largeSizes {
		l.keys[i] = s.key(fmt.Sprintf("large:%d", size))
	}
	return l
}

func (l *largeValues) run(ended <-chan struct{}) {
	c := l.shard.newClient()
	defer c.giveUp()
	for i := 0; !over(ended); i = (i + 1) % len(largeSizes) {
		_, f := c.write("SET", l.keys[i], payload(len(l.sent[i]), largeSizes[i]))
		l.sent[i] = append(l.sent[i], f)
		rest(300*time.Millisecond, ended)
	}
}

func (l *largeValues) check(r *Report) {
	for i, key := range l.keys {
		if problem := judgeLarge(l.sent[i], largeSizes[i], l.shard.query([]string{"GET", key})[0].Str); problem != "" {
			r.Violations = append(r.Violations, fmt.Sprintf("[%s: %s]", key, problem))
		}
		for _, f := range l.sent[i] {
			if f == confirmed {
				r.LargeValues++
			}
		}
		l.shard.query([]string{"DEL", key})
	}
}

// judgeLarge says what is wrong with the final value of a key, "" if nothing is. An empty value is a missing key.
func judgeLarge(sent []fate, size int, value string) string {
	prefix, _, _ := strings.Cut(value, ":")
	switch n, err := strconv.Atoi(prefix); {
	case value == "":
		if slices.Contains(sent, confirmed) {
			return "lost"
		}
	case err != nil || n < 0 || n >= len(sent) || value != payload(n, size):
		return "corrupt value"
	case sent[n] == rejected:
		return "holds a version that was refused"
	case sent[n] != unanswered && slices.Contains(sent[n+1:], confirmed): // a write without a reply may run late
		return "older than a confirmed version"
	}
	return ""
}

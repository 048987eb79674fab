package units

import (
	"math"
	"regexp"
	"strings"
	"sync"
	"time"
)

var durationPart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?([a-zµμ]+) ?`) })

// durationUnits maps each unit to one that package time knows, and a factor.
var durationUnits = []struct {
	names  string
	base   string
	factor time.Duration
}{
	{" ns ", "ns", 1},
	{" us µs μs ", "us", 1},
	{" ms ", "ms", 1},
	{" s sec secs second seconds ", "s", 1},
	{" m min mins minute minutes ", "m", 1},
	{" h hr hrs hour hours ", "h", 1},
	{" d day days ", "h", 24},
	{" w week weeks ", "h", 7 * 24},
}

// ParseDuration reads "90s", "1d2h", "1.5h" or "10 minutes". Each number needs a unit, and has no sign.
func ParseDuration(text string) (total time.Duration, ok bool) {
	for rest := text; rest != ""; {
		m := durationPart().FindStringSubmatch(rest)
		if m == nil {
			return 0, false
		}
		part, ok := durationOf(m[1], m[2])
		if !ok || part > math.MaxInt64-total {
			return 0, false
		}
		total += part
		rest = rest[len(m[0]):]
	}
	return total, text != ""
}

func durationOf(number, unit string) (time.Duration, bool) {
	for _, u := range durationUnits {
		if strings.Contains(u.names, " "+unit+" ") {
			d, err := time.ParseDuration(number + u.base)
			return d * u.factor, err == nil && d <= math.MaxInt64/u.factor
		}
	}
	return 0, false
}

// ParseAge reads "-1d2h" or "1d2h ago".
func ParseAge(text string) (age time.Duration, ok bool) {
	amount, ok := strings.CutPrefix(text, "-")
	if !ok {
		amount, ok = strings.CutSuffix(text, " ago")
	}
	if !ok {
		return 0, false
	}
	return ParseDuration(amount)
}

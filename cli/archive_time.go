package cli

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	// A shorter number is more likely a date or a duration, and a longer one milliseconds.
	unixSeconds = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d{10}(\.\d{1,9})?$`) })
	timeAgo     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:(\d{1,4})d)?(\d.*)?$`) })
)

// parseTime reads a time of an archive. It never assumes a time zone.
func parseTime(text string, now time.Time) (time.Time, error) {
	if text == "now" {
		return now, nil
	}
	if unixSeconds().MatchString(text) {
		if d, err := time.ParseDuration(text + "s"); err == nil {
			return time.Unix(0, 0).Add(d), nil
		}
	}
	if age, ok := parseAge(text); ok {
		return now.Add(-age), nil
	}
	standard := strings.Replace(strings.ToUpper(text), " ", "T", 1)
	standard = strings.TrimSuffix(standard, ".") // It may be copied from the end of a sentence.
	if t, err := time.Parse(time.RFC3339, standard); err == nil && t.Unix() > 0 {
		return t, nil
	}
	if _, err := time.Parse(time.RFC3339, standard+"Z"); err == nil {
		return time.Time{}, fmt.Errorf("%q has no time zone: append Z for UTC, or an offset such as +02:00", text)
	}
	return time.Time{}, fmt.Errorf("%q must be a time such as 2026-03-01T14:30:00Z, Unix seconds, or an age such as -90s or -1d2h", text)
}

// parseAge reads "-1d2h" or "1d2h ago".
func parseAge(text string) (age time.Duration, ok bool) {
	amount, ok := strings.CutPrefix(text, "-")
	if !ok {
		amount, ok = strings.CutSuffix(text, " ago")
	}
	m := timeAgo().FindStringSubmatch(amount)
	if !ok || amount == "" || m == nil {
		return 0, false
	}
	days, _ := strconv.Atoi(m[1]) // 0 if there are none
	age, err := time.ParseDuration(strconv.Itoa(24*days) + "h" + m[2])
	return age, err == nil
}

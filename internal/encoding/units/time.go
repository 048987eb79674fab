package units

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"
)

const millisecondLayout = "2006-01-02T15:04:05.000Z07:00"

// FormatTime returns t in UTC, to the millisecond: 2026-03-01T14:30:00.000Z.
func FormatTime(t time.Time) string { return t.UTC().Format(millisecondLayout) }

// FormatLocalTime returns t in the local zone, to the millisecond: 2026-03-01T15:30:00.000+01:00.
func FormatLocalTime(t time.Time) string { return t.Local().Format(millisecondLayout) }

// FormatLocalSecond returns t in the local zone, to the second: 2026-03-01T15:30:00+01:00.
func FormatLocalSecond(t time.Time) string { return t.Local().Format(time.RFC3339) }

// A shorter number is more likely a date or a duration, and a longer one milliseconds.
var unixSeconds = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d{10}(\.\d{1,9})?$`) })

// Layouts of a date and a time of day, without and with the zone.
var (
	clockLayouts = []string{"2006-01-02T15:04:05", "2006-01-02T15:04"}
	zoneLayouts  = []string{"Z07:00", "Z0700", "Z07"}
)

// ParseTime reads RFC 3339, Unix seconds, "now", or an age such as "-10m" or "10m ago". It never assumes a time zone.
func ParseTime(text string, now time.Time) (time.Time, error) {
	if text == "now" {
		return now, nil
	}
	if unixSeconds().MatchString(text) {
		if d, err := time.ParseDuration(text + "s"); err == nil {
			return time.Unix(0, 0).Add(d), nil
		}
	}
	if age, ok := ParseAge(text); ok {
		return now.Add(-age), nil
	}
	standard := standardForm(text)
	if t, ok := parseZoned(standard); ok {
		return t, nil
	}
	if _, ok := parseZoned(standard + "Z"); ok {
		return time.Time{}, fmt.Errorf("%q has no time zone: append Z for UTC, or an offset such as +02:00", text)
	}
	if _, ok := ParseDuration(text); ok {
		return time.Time{}, fmt.Errorf("%q is a duration: write %q for a time in the past", text, text+" ago")
	}
	return time.Time{}, fmt.Errorf("%q must be a time such as 2026-03-01T14:30:00Z, Unix seconds, or an age such as -90s or \"10m ago\"", text)
}

// ParseSince is ParseTime for the start of a period that ends now. It also reads a duration, such as "1h".
func ParseSince(text string, now time.Time) (time.Time, error) {
	if age, ok := ParseDuration(text); ok {
		return now.Add(-age), nil
	}
	return ParseTime(text, now)
}

// standardForm rewrites common variants of RFC 3339, such as "2026-03-01 14:30:00 UTC".
func standardForm(text string) string {
	text = strings.TrimRight(text, ".,:;") // It may be copied from a sentence.
	text = strings.Replace(strings.ToUpper(text), "UTC", "Z", 1)
	if date, clock, ok := strings.Cut(text, " "); ok && !strings.Contains(date, "T") {
		text = date + "T" + clock
	}
	for _, zone := range []string{"Z", "+", "-"} {
		text = strings.Replace(text, " "+zone, zone, 1)
	}
	return text
}

func parseZoned(text string) (time.Time, bool) {
	for _, clock := range clockLayouts {
		for _, zone := range zoneLayouts {
			if t, err := time.Parse(clock+zone, text); err == nil && t.Unix() > 0 {
				return t, true
			}
		}
	}
	return time.Time{}, false
}

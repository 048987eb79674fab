package units

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var now = time.Unix(1700000000, 0) // 2023-11-14T22:13:20Z

func TestParseTime(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"now": 0, "1700000001.25": 1250 * time.Millisecond, "2023-11-14T22:13:20.007Z": 7 * time.Millisecond,
		"2023-11-14T22:13:20Z.": 0, "2023-11-14T23:13:20+01:00:": 0, "2023-11-14 23:13:20+01:00": 0, "2023-11-14t22:13:20z": 0,
		"2023-11-14 22:13:20 UTC": 0, "2023-11-14T22:13:20 UTC": 0, "2023-11-14 21:13:20 -0100": 0, "2023-11-14T22:13Z": -20 * time.Second,
		"-90s": -90 * time.Second, "-1d2h": -26 * time.Hour, "2d ago": -48 * time.Hour, "10m ago": -10 * time.Minute,
		"10 minutes ago": -10 * time.Minute, "1 hour 30 min ago": -90 * time.Minute, "-1.5d": -36 * time.Hour, "1w ago": -168 * time.Hour,
	} {
		got, err := ParseTime(text, now)
		require.NoError(t, err)
		require.Equal(t, want, got.Sub(now), text)
	}
	for _, text := range []string{"", "-", " ago", "-5", "5 ago", "--5m", "-5m ago", "1M ago", "0", "20231114", "1700000000000", "2023-11-14",
		"0001-01-01T00:00:00Z", "2023-11-14 22:13:20 CET", "-99999w", "-15000w15000w"} {
		_, err := ParseTime(text, now)
		require.ErrorContains(t, err, "must be a time", text)
	}
	_, err := ParseTime("2023-11-14T22:13:20", now)
	require.ErrorContains(t, err, "has no time zone")
	_, err = ParseTime("5m", now)
	require.ErrorContains(t, err, `write "5m ago"`)
}

func TestParseSince(t *testing.T) {
	for _, text := range []string{"1h", "-1h", "1h ago", "60 min", "2023-11-14T21:13:20Z"} {
		got, err := ParseSince(text, now)
		require.NoError(t, err)
		require.Equal(t, -time.Hour, got.Sub(now), text)
	}
}

func TestFormattedTimesParse(t *testing.T) {
	defer func(local *time.Location) { time.Local = local }(time.Local)
	time.Local = time.FixedZone("NST", -(3*3600 + 1800))
	require.Equal(t, "2023-11-14T22:13:20.000Z", FormatTime(now))
	require.Equal(t, "2023-11-14T18:43:20.000-03:30", FormatLocalTime(now))
	for _, format := range []func(time.Time) string{FormatTime, FormatLocalTime, FormatLocalSecond} {
		got, err := ParseTime(format(now), time.Time{})
		require.NoError(t, err)
		require.True(t, got.Equal(now))
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "010": 10, "12b": 12, "1k": 1000, "1kb": 1024, "1g": 1e9, "1.5gb": 3 << 29, "1GiB": 1 << 30, "512Mi": 1 << 29, "2 TB": 2 << 40,
		"0.0001kb": 1, "9223372036854775807": 1<<63 - 1,
	} {
		got, err := ParseSize(text)
		require.NoError(t, err)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "gb", "-1", "1.5", "1,5gb", "1e3", "1xb", "0x10", "9223372036854775808", "9000000tb"} {
		_, err := ParseSize(text)
		require.Error(t, err, text)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"1.5gb", "1d2h ago", "2023-11-14 22:13:20 UTC", "1700000001.25"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := ParseSize(text); err == nil {
			again, err := ParseSize(strconv.FormatInt(n, 10))
			require.NoError(t, err)
			require.Equal(t, n, again)
		}
		if d, ok := ParseDuration(text); ok {
			require.GreaterOrEqual(t, d, time.Duration(0))
		}
		if at, err := ParseSince(text, now); err == nil && at.Unix() > 0 && at.UTC().Year() <= 9999 {
			again, err := ParseTime(FormatTime(at), now)
			require.NoError(t, err)
			require.Equal(t, at.UnixMilli(), again.UnixMilli())
		}
	})
}

package redislog

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

func TestFormatsFollowConfigSet(t *testing.T) {
	var b bytes.Buffer
	cfg := config.New()
	l, clock := FromSettings(cfg, &b, ""), fixed(Options{})
	l.pid, l.now = clock.pid, clock.now
	l.SetRole(Primary)
	const inJSON = `","level":"notice","msg":"a","pid":7121,"role":"M"}`
	for _, tc := range []struct{ format, times, text, want string }{
		{"text", "iso8601", "a", `7121:M 2026-11-04T07:08:09.012+00:00 * a`},
		{"legacy", "milliseconds", "a", `7121:M 1793776089012 * a`},
		{"json", "legacy", "a", `{"time":"2026-11-04T07:08:09.012345678Z` + inJSON},
		{"json", "milliseconds", "a", `{"time":"1793776089012` + inJSON},
		{"logfmt", "legacy", "a\" level=x\n\xff",
			`pid=7121 role=primary timestamp="04 Nov 2026 07:08:09.012" level=notice message="a\" level=x\\n\\xff"`},
	} {
		b.Reset()
		require.NoError(t, cfg.Set([]config.Pair{{Name: "log-format", Value: tc.format}}, false))
		require.NoError(t, cfg.Set([]config.Pair{{Name: "log-timestamp-format", Value: tc.times}}, false))
		l.Notice("%s", tc.text)
		require.Equal(t, tc.want+"\n", b.String())
	}
	b.Reset()
	l.Raw("logo\n")
	require.Contains(t, b.String(), `message="logo"`)
}

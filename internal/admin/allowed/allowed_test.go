package allowed

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

func TestProbe(t *testing.T) {
	testrun.Tier2(t)
	bin, err := testserver.Ours()
	require.NoError(t, err)
	checkProbe(t, bin, true)
}

// checkProbe withholds one command at a time.
func checkProbe(t *testing.T, bin testserver.Binary, fieldTTLs bool) {
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--notify-keyspace-events", "EA"}})
	probe := func(rule string) (Source, error) {
		v, err := s.Do(strings.Fields("ACL SETUSER u reset on >pw ~* &* +@all " + rule)...)
		require.NoError(t, err)
		require.Equal(t, "OK", v.Str)
		return Probe(t.Context(), s.Addr, client.Credentials{User: "u", Password: "pw"}, slots.Full())
	}
	for rule, change := range map[string]func(*Source){
		"":                 func(*Source) {},
		"-multi":           func(*Source) {},
		"-discard":         func(*Source) {},
		"-psync":           func(s *Source) { s.Replicate = false },
		"-replconf":        func(s *Source) { s.Replicate = false },
		"resetkeys ~app:*": func(s *Source) { s.Keys = false },
		"-scan":            func(s *Source) { s.Scan = false },
		"-dump":            func(s *Source) { s.Dump = false },
		"-memory":          func(s *Source) { s.MemoryUsage = false },
		"-pexpiretime":     func(s *Source) { s.ExpireTime = false },
		"-client|tracking": func(s *Source) { s.Tracking = false },
		"-client|pause":    func(s *Source) { s.Pause = false },
		"-client|unpause":  func(s *Source) { s.Pause = false },
		"resetchannels":    func(s *Source) { s.Subscribe = false },
		"-config|set":      func(s *Source) { s.Configure = false },
		"-config":          func(s *Source) { s.Configure, s.Notifies = false, false },
	} {
		want := Source{Reads{true, true, true, true, fieldTTLs}, true, true, true, true, true, true, true}
		change(&want)
		got, err := probe(rule)
		require.NoError(t, err, rule)
		require.Equal(t, want, got, rule)
	}

	info, err := s.Do("INFO", "stats")
	require.NoError(t, err)
	require.Equal(t, "0", client.InfoField(info.Str, "sync_full"))
	setting, err := s.Do("CONFIG", "GET", NotifyDirective)
	require.NoError(t, err)
	require.Equal(t, "AE", setting.Elems[1].Str)
}

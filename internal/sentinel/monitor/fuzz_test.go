package monitor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

// requireReloads checks that whatever the machine saves is a configuration that it can start from.
func requireReloads(t *testing.T, m *Machine) {
	reloaded, err := New(testEnv(""), m.Directives())
	require.NoError(t, err)
	require.Equal(t, m.Directives(), reloaded.Directives())
}

func fuzzWorld(t *testing.T) (*world, *process) {
	w := newWorld(t, 1)
	w.manual = true
	w.addNode(2, firstNodePort).follow(w.addNode(1, firstNodePort).addr())
	p := w.addSentinel(1, "monitor g0 10.0.0.1 6379 1")
	w.run(500)
	return w, p
}

// drain steps the machine without executing its operations, whose addresses the simulation may not have.
func drain(m *Machine) {
	for r := m.Ready(); !r.Empty(); r = m.Ready() {
		if r.Save {
			m.Saved(true)
		}
	}
}

func FuzzDirectives(f *testing.F) {
	f.Add("monitor m 127.0.0.1 6379 2\nknown-slave m ::1 1\nknown-sentinel m 10.0.0.1 2 abc\nrename-command m CONFIG x\nconfig-epoch m 3")
	f.Add("auth-pass m x\nmonitor m redis 6379 2\nresolve-hostnames yes\ndown-after-milliseconds m 9223372036854775807")
	f.Fuzz(func(t *testing.T, text string) {
		var directives [][]string
		for line := range strings.SplitSeq(text, "\n") {
			directives = append(directives, strings.Split(line, " "))
		}
		m, err := New(testEnv(strings.Repeat("a", idLength)), directives)
		if err != nil {
			require.Less(t, err.(*DirectiveError).Index, len(directives))
			return
		}
		m.Start(1)
		drain(m)
		requireReloads(t, m)
	})
}

func FuzzHello(f *testing.F) {
	f.Add("10.0.0.5,26379,abc,7,g0,10.0.0.2,6379,7")
	f.Add("10.0.0.5,26379,abc,4611686018427387904,g0,name,6379,1")
	f.Add(",,,,,,,")
	f.Fuzz(func(t *testing.T, payload string) {
		_, p := fuzzWorld(t)
		p.m.Hello(payload)
		drain(p.m)
		p.m.Command(Caller{}, 2, []string{"failover", "g0"})
		drain(p.m)
		requireReloads(t, p.m)
	})
}

func FuzzInfo(f *testing.F) {
	f.Add("role:master\r\nslave0:ip=::1,port=1\r\nslave1:ip=a b,port=2\r\n")
	f.Add("role:slave\nmaster_port:99999\nmaster_link_down_since_seconds:9223372036854775807")
	f.Fuzz(func(t *testing.T, text string) {
		_, p := fuzzWorld(t)
		for in := range p.m.groups[0].instances {
			in.refreshInfo()
			drain(p.m)
			for c := in.link.commands.conn; len(c.pending) > 0; {
				p.m.Received(c.id, resp.Value{Type: '$', Str: text})
			}
		}
		drain(p.m)
		decode(t, p.m.Command(Caller{}, 3, []string{"replicas", "g0"}).Reply)
		requireReloads(t, p.m)
	})
}

func FuzzCommand(f *testing.F) {
	for name := range subcommands {
		f.Add(name + " g0")
		f.Add(name)
	}
	f.Add("set g0 rename-command a b quorum 2 auth-pass  failover-timeout")
	f.Add("config set announce-ip x announce-port")
	f.Add("debug ping-period 1 tilt-trigger 1\nmonitor a ::1 1 1\nremove g0")
	f.Add("is-master-down-by-addr 10.0.0.1 6379 4611686018427387904 x\nfailover g0")
	f.Fuzz(func(t *testing.T, text string) {
		_, p := fuzzWorld(t)
		for line := range strings.SplitSeq(text, "\n") {
			decode(t, p.m.Command(Caller{}, 3, strings.Split(line, " ")).Reply)
			drain(p.m)
		}
		requireReloads(t, p.m)
	})
}

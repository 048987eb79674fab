package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// primaryName is the name under which the sentinels monitor the primary.
const primaryName = "main"

// failoverTimeout replaces the default of three minutes. After a split vote, Redis waits twice this time before the next election,
// and that must fit into Patience.
const failoverTimeout = 10 * time.Second

// quickTimers are the arguments of SENTINEL DEBUG for SentinelPlan.Quick.
var quickTimers = []string{"info-period", "1000", "publish-period", "250", "tilt-period", "1000", "min-link-reconnect-period", "1000"}

// Sentinel is a sentinel process.
type Sentinel struct{ *Node }

func (d *Deployment) startSentinel(h, primary *Host) {
	d.c.t.Helper()
	opts := d.options(h, "sentinel", sentinelPort, d.sentinelDNS)
	lines := []string{"protected-mode no"}
	if d.Hostnames {
		lines = append(lines, "sentinel resolve-hostnames yes", "sentinel announce-hostnames yes", "sentinel announce-ip "+h.announced)
	}
	lines = append(lines,
		fmt.Sprintf("sentinel monitor %s %s %d 2", primaryName, primary.announced, nodePort),
		fmt.Sprintf("sentinel down-after-milliseconds %s %d", primaryName, d.DownAfter.Milliseconds()),
		fmt.Sprintf("sentinel failover-timeout %s %d", primaryName, failoverTimeout.Milliseconds()))
	if d.VirtualIP {
		lines = append(lines, fmt.Sprintf("sentinel client-reconfig-script %s %q", primaryName, d.installScript(h, primary, opts.Dir)))
	}
	file := filepath.Join(opts.Dir, "sentinel.conf")
	d.c.must(os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	opts.Verb, opts.Args = file, []string{"--sentinel"}
	h.Sentinel = &Sentinel{d.start(opts)}
	if d.Quick {
		h.Sentinel.Do(append([]string{"SENTINEL", "DEBUG"}, quickTimers...)...)
	}
}

// Set changes options of the monitored primary with SENTINEL SET.
func (s *Sentinel) Set(options ...string) {
	s.c.t.Helper()
	s.Do(append([]string{"SENTINEL", "SET", primaryName}, options...)...)
}

// Logged counts the log lines that contain an event, optionally followed by its first arguments.
func (s *Sentinel) Logged(event string) (count int) {
	for line := range strings.Lines(s.Log()) {
		if strings.Contains(strings.TrimSpace(line)+" ", " "+event+" ") {
			count++
		}
	}
	return count
}

// AwaitLogged waits until the event is in the log.
func (s *Sentinel) AwaitLogged(event string) {
	s.c.t.Helper()
	s.c.until(event, func() string {
		if s.Logged(event) == 0 {
			return s.Name + " has not logged it"
		}
		return ""
	})
	s.c.tell("%s: %s", s, event)
}

// primaryAmong returns the host that GET-MASTER-ADDR-BY-NAME names, or nil if the command fails or names another host.
func (s *Sentinel) primaryAmong(hosts []*Host) *Host {
	v, err := s.ask(answerTime, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", primaryName)
	if err != nil || len(v.Elems) != 2 || v.Elems[1].Str != strconv.Itoa(nodePort) {
		return nil
	}
	for _, h := range hosts {
		if h.announced == v.Elems[0].Str {
			return h
		}
	}
	return nil
}

// instance is the fields of one entry of SENTINEL MASTERS, REPLICAS or SENTINELS.
type instance map[string]string

// instances returns the primary, the replicas and the other sentinels that the sentinel knows.
func (s *Sentinel) instances() (all []instance, err error) {
	for _, command := range [][]string{{"SENTINEL", "MASTERS"}, {"SENTINEL", "REPLICAS", primaryName}, {"SENTINEL", "SENTINELS", primaryName}} {
		v, err := s.ask(answerTime, command...)
		if err != nil {
			return nil, err
		}
		for _, entry := range v.Elems {
			fields := instance{}
			for pair := range slices.Chunk(entry.Elems, 2) {
				fields[pair[0].Str] = pair[1].Str
			}
			all = append(all, fields)
		}
	}
	return all, nil
}

// viewPending says which process of the hosts the sentinel does not yet see as healthy and in its role, or returns "".
func (s *Sentinel) viewPending(primary *Host, hosts []*Host) string {
	known, err := s.instances()
	if err != nil {
		return err.Error()
	}
	sees := func(h *Host, flags string) bool {
		return slices.ContainsFunc(known, func(i instance) bool {
			// A replica has no run ID, and cannot be promoted, before its first INFO.
			return i["ip"] == h.announced && i["flags"] == flags && i["runid"] != ""
		})
	}
	for _, h := range hosts {
		role := "slave"
		if h == primary {
			role = "master"
		}
		if !sees(h, role) {
			return fmt.Sprintf("%s sees no healthy %s at %s: %v", s, role, h.announced, known)
		}
		if h.Sentinel != nil && h.Sentinel != s && !sees(h, "sentinel") {
			return fmt.Sprintf("%s sees no healthy sentinel at %s: %v", s, h.announced, known)
		}
	}
	return ""
}

package monitor

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// DirectiveError is a `sentinel` directive that cannot be applied.
type DirectiveError struct {
	Index  int // in the list given to New
	Reason string
}

func (e *DirectiveError) Error() string { return e.Reason }

// reason is an error in the words of Redis.
type reason string

func (r reason) Error() string { return string(r) }

const (
	errUnknownDirective reason = "Unrecognized sentinel configuration statement."
	errQuorum           reason = "Quorum must be 1 or greater."
	errPort             reason = "Invalid port number."
	errDuplicateName    reason = "Duplicate master name."
	errHostname         reason = "Can't resolve instance hostname."
	errEpoch            reason = "Invalid epoch."
)

// load applies the global directives, then the monitor lines, then the rest, so that their order does not matter.
func (m *Machine) load(directives [][]string) error {
	phase := func(words []string) int {
		switch name := strings.ToLower(words[0]); {
		case slices.Contains(globalDirectives, name):
			return 0
		case name == "monitor":
			return 1
		}
		return 2
	}
	for current, apply := range []func(string, []string) error{m.loadGlobal, m.loadMonitor, m.loadGroupDirective} {
		for i, words := range directives {
			var err error
			if len(words) == 0 {
				err = errUnknownDirective
			} else if phase(words) == current {
				err = apply(strings.ToLower(words[0]), words[1:])
			}
			if err != nil {
				return &DirectiveError{i, err.Error()}
			}
		}
	}
	return nil
}

var globalDirectives = []string{"myid", "current-epoch", "deny-scripts-reconfig",
	"announce-ip", "announce-port", "sentinel-user", "sentinel-pass", "resolve-hostnames", "announce-hostnames"}

func (m *Machine) loadGlobal(name string, args []string) error {
	if len(args) != 1 {
		return errUnknownDirective
	}
	value := args[0]
	switch name {
	case "myid":
		if len(value) != idLength || !isWord(value) || strings.Contains(value, ",") {
			return reason("Malformed Sentinel id in myid option.")
		}
		m.id = value
	case "current-epoch":
		epoch, err := strconv.ParseUint(value, 10, 63)
		if err != nil {
			return errEpoch
		}
		m.epoch = max(m.epoch, epoch)
	case "deny-scripts-reconfig":
		if !parseYesNo(value, &m.denyScriptsReconfig) {
			return reason("Please specify yes or no for the deny-scripts-reconfig options.")
		}
	default:
		switch {
		case m.settings.set(name, value):
		case name == "announce-port":
			return errPort
		case name == "announce-ip":
			return reason("Invalid announce-ip: it must be an IP address or a host name.")
		default:
			return reason("Please specify yes or no for the " + name + " option.")
		}
	}
	return nil
}

// set changes one of the settings that SENTINEL CONFIG SET accepts, and reports whether the value is valid.
func (s *settings) set(name, value string) (ok bool) {
	switch name {
	case "resolve-hostnames":
		return parseYesNo(value, &s.resolveHostnames)
	case "announce-hostnames":
		return parseYesNo(value, &s.announceHostnames)
	case "announce-ip":
		s.announceIP = value
		return value == "" || isWord(value) && !strings.Contains(value, ",")
	case "announce-port":
		s.announcePort, ok = parsePort(value)
		return ok
	case "sentinel-user":
		s.user = value
	case "sentinel-pass":
		s.password = value
	}
	return true
}

func parseYesNo(text string, value *bool) bool {
	*value = strings.EqualFold(text, "yes")
	return *value || strings.EqualFold(text, "no")
}

func yesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

func (m *Machine) parseAddress(host, port string) (address, error) {
	n, ok := parsePort(port)
	a := newAddress(host, n)
	switch {
	case !ok:
		return a, errPort
	case !a.ip.IsValid() && (!m.resolveHostnames || host == ""):
		return a, errHostname
	}
	return a, nil
}

func (m *Machine) loadMonitor(_ string, args []string) error {
	if len(args) != 4 {
		return errUnknownDirective
	}
	quorum, err := strconv.ParseInt(args[3], 10, 32)
	if err != nil || quorum < 1 {
		return errQuorum
	}
	addr, err := m.parseAddress(args[1], args[2])
	if err != nil {
		return err
	}
	if m.byName[args[0]] != nil {
		return errDuplicateName
	}
	m.addGroup(args[0], addr, int(quorum))
	return nil
}

// groupDirectives gives the number of arguments after the primary's name.
var groupDirectives = map[string]int{
	"down-after-milliseconds": 1, "failover-timeout": 1, "parallel-syncs": 1, "notification-script": 1, "client-reconfig-script": 1,
	"auth-pass": 1, "auth-user": 1, "master-reboot-down-after-period": 1, "primary-reboot-down-after-period": 1,
	"config-epoch": 1, "leader-epoch": 1, "known-replica": 2, "known-slave": 2, "known-sentinel": 3, "rename-command": 2,
}

func (m *Machine) loadGroupDirective(name string, args []string) error {
	// Old files list sentinels without an ID. Their hello messages add them again.
	withoutID := name == "known-sentinel" && len(args) == 3
	if n, ok := groupDirectives[name]; !ok || len(args) != n+1 && !withoutID {
		return errUnknownDirective
	}
	g := m.byName[args[0]]
	switch {
	case withoutID:
		return nil
	case g == nil:
		return reason("No such master with specified name.")
	}
	switch name {
	case "config-epoch", "leader-epoch":
		epoch, err := strconv.ParseUint(args[1], 10, 63)
		if err != nil {
			return errEpoch
		}
		if name == "config-epoch" {
			g.configEpoch = epoch
		} else {
			g.vote.epoch = epoch
		}
		m.epoch = max(m.epoch, epoch)
	case "known-replica", "known-slave", "known-sentinel":
		return m.loadInstance(g, args[1:])
	case "rename-command":
		if g.renameOf(args[1]) >= 0 {
			return reason("Same command renamed multiple times with rename-command.")
		}
		g.renames = append(g.renames, rename{args[1], args[2]})
	default:
		return m.setOption(&g.groupSettings, name, args[1])
	}
	return nil
}

// loadInstance adds a replica (host, port) or a sentinel (host, port, ID).
func (m *Machine) loadInstance(g *group, args []string) error {
	addr, err := m.parseAddress(args[0], args[1])
	switch {
	case err != nil:
		return err
	case len(args) == 2 && m.find(g.replicas, addr) != nil:
		return reason("Duplicate hostname and port for replica.")
	case len(args) == 2:
		if !m.same(addr, g.primary.addr) {
			m.addReplica(g, addr)
		}
	case g.sentinelByID(args[2]) != nil:
		return reason("Duplicate runid for sentinel.")
	case args[2] != m.id: // A copied file must not give this sentinel a second vote.
		m.addSentinel(g, addr, args[2])
	}
	return nil
}

var errUnknownOption = errors.New("unknown option")

// setOption changes an option that is both a directive and an argument of SENTINEL SET.
func (m *Machine) setOption(s *groupSettings, name, value string) error {
	n, err := strconv.ParseInt(value, 10, 64)
	switch name {
	case "down-after-milliseconds", "failover-timeout":
		if err != nil || n <= 0 {
			return reason("negative or zero time parameter.")
		}
		if name == "failover-timeout" {
			s.failoverTimeout = toMillis(n)
		} else {
			s.downAfter = toMillis(n)
		}
	case "master-reboot-down-after-period", "primary-reboot-down-after-period":
		if err != nil || n < 0 {
			return reason("negative time parameter.")
		}
		s.rebootDownAfter = toMillis(n)
	case "parallel-syncs":
		if err != nil || n < 0 {
			return reason("parallel-syncs must be an integer of at least 0.")
		}
		s.parallelSyncs = int(min(n, 1<<31-1))
	case "notification-script":
		if value != "" && !m.env.Executable(value) {
			return reason("Notification script seems non existing or non executable.")
		}
		s.notificationScript = value
	case "client-reconfig-script":
		if value != "" && !m.env.Executable(value) {
			return reason("Client reconfiguration script seems non existing or non executable.")
		}
		s.reconfigScript = value
	case "auth-pass":
		s.password = value
	case "auth-user":
		s.user = value
	default:
		return errUnknownOption
	}
	return nil
}

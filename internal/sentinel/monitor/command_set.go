package monitor

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/encoding/glob"
	"clusternode/resp"
)

// set is SENTINEL SET name option value ... As in Redis, the options before an invalid one stay changed.
func (m *Machine) set(c *call) {
	g := c.group
	for args := c.args[1:]; len(args) > 0; {
		n := 2
		if strings.EqualFold(args[0], "rename-command") {
			n = 3
		}
		problem := fmt.Sprintf("ERR Unknown option or number of arguments for SENTINEL SET '%s'", args[0])
		if len(args) >= n {
			if err := m.setOne(g, args[:n]); err == nil {
				problem = ""
			} else if !errors.Is(err, errUnknownOption) {
				problem = "ERR " + err.Error()
			}
		}
		if problem != "" {
			c.Error(problem)
			return
		}
		shown := strings.Join(args[1:n], " ")
		if strings.EqualFold(args[0], "auth-pass") {
			shown = "******"
		}
		m.eventf(Warning, "+set", g.primary, "%s %s", args[0], shown)
		m.save()
		g.touch()
		args = args[n:]
	}
	m.saveAndReply(c)
}

func (m *Machine) setOne(g *group, args []string) error {
	name, value := strings.ToLower(args[0]), args[1]
	invalid := reason(fmt.Sprintf("Invalid argument '%s' for SENTINEL SET '%s'", value, args[0]))
	n, isInt := resp.ParseInt([]byte(value))
	switch name {
	case "rename-command":
		if value == "" || args[2] == "" {
			return reason(fmt.Sprintf("Invalid argument '' for SENTINEL SET '%s'", args[0]))
		}
		if i := g.renameOf(value); i >= 0 {
			g.renames = slices.Delete(g.renames, i, i+1)
		}
		if !strings.EqualFold(value, args[2]) {
			g.renames = append(g.renames, rename{value, args[2]})
		}
		return nil
	case "quorum":
		if !isInt || n < 1 {
			return invalid
		}
		g.quorum = int(min(n, 1<<31-1))
		return nil
	case "notification-script", "client-reconfig-script":
		if m.denyScriptsReconfig {
			return reason("Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig configuration directive in your Sentinel configuration")
		}
		if err := m.setOption(&g.groupSettings, name, value); err != nil {
			return reason(strings.TrimSuffix(err.Error(), "."))
		}
		return nil
	case "auth-pass", "auth-user":
		for in := range g.instances {
			if in.role != roleSentinel {
				m.reconnect(in)
			}
		}
	case "down-after-milliseconds", "failover-timeout", "parallel-syncs":
		if !isInt || n < 1 {
			return invalid
		}
	case "master-reboot-down-after-period", "primary-reboot-down-after-period":
		if !isInt || n < 0 {
			return invalid
		}
	}
	return m.setOption(&g.groupSettings, name, value)
}

// configValues lists the settings of SENTINEL CONFIG as names and values.
func (m *Machine) configValues() [][2]string {
	return [][2]string{
		{"resolve-hostnames", yesNo(m.resolveHostnames)}, {"announce-hostnames", yesNo(m.announceHostnames)},
		{"announce-ip", m.announceIP}, {"announce-port", formatInt(m.announcePort)},
		{"sentinel-user", m.user}, {"sentinel-pass", m.password}, {"loglevel", m.env.LogLevel()},
	}
}

func (m *Machine) config(c *call) {
	switch action := strings.ToLower(c.args[0]); {
	case action == "get":
		var found [][2]string
		for _, pattern := range c.args[1:] {
			for _, pair := range m.configValues() {
				// redis_exporter turns the reply to a pattern into metrics, and redacts none of it.
				isSecret := pair[0] == "sentinel-pass" && pair[1] != ""
				if isSecret && !strings.EqualFold(pattern, pair[0]) {
					continue
				}
				if glob.MatchFold([]byte(pattern), []byte(pair[0])) && !slices.Contains(found, pair) {
					found = append(found, pair)
				}
			}
		}
		writeFields(c, found)
	case action == "set" && len(c.args) >= 3:
		m.configSet(c, c.args[1:])
	default:
		c.Error("ERR Only SENTINEL CONFIG GET <param> [<param> <param> ...]/ SET <param> <value> [<param> <value> ...] are supported.")
	}
}

// configSet changes all of the settings or none.
func (m *Machine) configSet(c *call, args []string) {
	next, level := m.settings, ""
	var seen []string
	for ; len(args) > 0; args = args[2:] {
		name, problem := strings.ToLower(args[0]), ""
		switch {
		case !slices.ContainsFunc(m.configValues(), func(pair [2]string) bool { return pair[0] == name }):
			problem = fmt.Sprintf("Invalid argument '%s' to SENTINEL CONFIG SET", args[0])
		case slices.Contains(seen, name):
			problem = fmt.Sprintf("Duplicate argument '%s' to SENTINEL CONFIG SET", args[0])
		case len(args) < 2:
			problem = fmt.Sprintf("Missing argument '%s' value", args[0])
		case name == "loglevel" && slices.Contains([]string{"debug", "verbose", "notice", "warning", "nothing"}, strings.ToLower(args[1])):
			level = strings.ToLower(args[1])
		case name == "loglevel" || !next.set(name, args[1]):
			problem = fmt.Sprintf("Invalid value '%s' to SENTINEL CONFIG SET '%s'", args[1], args[0])
		}
		if problem != "" {
			c.Error("ERR " + problem)
			return
		}
		seen = append(seen, name)
	}
	if !next.resolveHostnames && m.hasUnresolvedName() {
		c.Error("ERR resolve-hostnames must stay on while the host name of an instance does not resolve")
		return
	}
	if level != "" {
		if err := m.env.SetLogLevel(level); err != nil {
			c.Error("ERR " + err.Error())
			return
		}
	}
	credentialsChanged := next.user != m.user || next.password != m.password
	m.settings = next
	for _, g := range m.groups {
		g.touch()
		for _, s := range g.sentinels {
			if credentialsChanged {
				m.reconnect(s)
			}
		}
	}
	m.saveAndReply(c)
}

// debug is SENTINEL DEBUG [timer milliseconds ...].
func (m *Machine) debug(c *call) {
	type timer struct {
		name  string
		value *Millis
	}
	t := &m.timers
	all := []timer{
		{"INFO-PERIOD", &t.info}, {"PING-PERIOD", &t.ping}, {"ASK-PERIOD", &t.ask}, {"PUBLISH-PERIOD", &t.publish},
		{"DEFAULT-DOWN-AFTER", &t.downAfter}, {"DEFAULT-FAILOVER-TIMEOUT", &t.failoverTimeout},
		{"TILT-TRIGGER", &t.tiltTrigger}, {"TILT-PERIOD", &t.tiltPeriod}, {"SLAVE-RECONF-TIMEOUT", &t.reconfTimeout},
		{"MIN-LINK-RECONNECT-PERIOD", &t.minReconnect}, {"ELECTION-TIMEOUT", &t.electionTimeout},
		{"SCRIPT-MAX-RUNTIME", &t.scriptRuntime}, {"SCRIPT-RETRY-DELAY", &t.scriptRetryGap},
	}
	if len(c.args) == 0 {
		var fields [][2]string
		for _, t := range all {
			fields = append(fields, [2]string{t.name, formatInt(*t.value)})
		}
		writeFields(c, fields)
		return
	}
	m.touchAll()
	for args := c.args; len(args) > 0; args = args[2:] {
		i := slices.IndexFunc(all, func(t timer) bool { return strings.EqualFold(t.name, args[0]) })
		if i < 0 || len(args) < 2 {
			c.Error(fmt.Sprintf("ERR Unknown option or number of arguments for SENTINEL DEBUG '%s'", args[0]))
			return
		}
		n, ok := resp.ParseInt([]byte(args[1]))
		if !ok || n < 1 {
			c.Error(fmt.Sprintf("ERR Invalid argument '%s' for SENTINEL DEBUG '%s'", args[1], args[0]))
			return
		}
		*all[i].value = toMillis(n)
	}
	c.OK()
}

package assess

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/observe/health"
	"clusternode/resp"
)

// carriedPatterns match the directives that applications notice. The new cluster gets the source's values of these, and no
// other directive's value is ever reported.
var carriedPatterns = []string{
	"*-max-listpack-*", "set-max-intset-entries", "stream-node-max-*", "hll-sparse-max-bytes", "proto-max-bulk-len",
	"client-query-buffer-limit", "busy-reply-threshold", "timeout", "lfu-*", "maxmemory-policy", "notify-keyspace-events", "bf-*", "cf-*", "ts-*",
	"client-output-buffer-limit", "maxmemory-samples", "tcp-keepalive", "tracking-table-max-keys",
}

// deploymentPatterns match the directives that describe a host or a topology, and that init chooses by itself.
var deploymentPatterns = []string{
	"port", "*-port", "bind*", "*-bind", "dir", "*file", "*filename", "appenddirname", "appendonly", "save", "databases", "maxmemory", "io-threads",
	"daemonize", "supervised", "protected-mode", "unixsocket*", "enable-*", "log*", "syslog-*", "*proc-title*", "always-show-logo",
	"requirepass", "master*", "replicaof", "repl-diskless-*", "replica-announce*", "tls-*", "cluster-announce-*", "cluster-enabled", "cluster-secret*", "cluster-seeds",
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // The patterns are valid.
		return matches
	})
}

// isCarried leaves out the values of maxclients and appendfsync that are weaker than our defaults.
func isCarried(d *config.Directive, value string) bool {
	switch d.Name {
	case "maxclients":
		return number(value) > number(d.Default())
	case "appendfsync":
		return value == "always"
	}
	return matchesAny(carriedPatterns, d.Name) && !d.Sensitive() && !safetext.SuggestsSecret(d.Name)
}

// number returns 0 for an invalid value.
func number(value string) int64 {
	n, _ := resp.ParseInt([]byte(value))
	return n
}

// settings are the source's values of carried directives that differ from our defaults.
type settings map[string]string

// checkSettings compares the source's directives with package config.
func (s *source) checkSettings(n *notes) (settings, error) {
	reply, _, err := ask(s.primaries[0].Conn, "CONFIG", "GET", "*")
	if err != nil {
		return nil, err
	}
	values := client.FieldTexts(reply)
	if _, complete := values["hash-max-listpack-value"]; !complete && values["hash-max-ziplist-value"] == "" {
		n.miss("the settings", "the source withholds CONFIG GET, or shows only a few directives",
			"Look for changed parameters in the service's console, such as notify-keyspace-events and the listpack limits, and give them to init with --set.")
	}
	if policy := s.field("maxmemory_policy"); policy != "" {
		values["maxmemory-policy"] = policy
	}
	return compareSettings(values, s.Server == "clusternode", n), nil
}

// compareSettings prints no value of its own accord, because directives may hold secrets.
func compareSettings(values map[string]string, ours bool, n *notes) settings {
	carried := settings{}
	var unknown, ignored, left []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		value := values[name]
		d := config.Lookup(name)
		if d != nil && d.Name == health.RefusalSetting { // A new cluster must not inherit the refusal of a cutover.
			value, _ = health.WithoutRefusal(value)
		}
		switch {
		case d == nil:
			if !slices.Contains([]string{"", "0", "no"}, value) {
				unknown = append(unknown, shortName(name))
			}
		case value == d.Default():
		case d.Status == config.NotBuilt:
			n.find(Warning, KindSetting, d.Name, "The source sets %s, but clusternode lacks that feature: %s.", d.Name, d.Part)
		case d.Status != config.Built:
			ignored = append(ignored, d.Name)
		case isCarried(d, value):
			carried.add(d, value, n)
		case !matchesAny(deploymentPatterns, d.Name):
			left = append(left, d.Name)
		}
	}
	if left = slices.Compact(slices.Sorted(slices.Values(left))); len(left) > 0 {
		n.find(Note, KindSetting, "not-carried", "These directives differ from our defaults, and the commands do not set them: %s. Give init those that you need with --set.", strings.Join(left, ", "))
	}
	if ignored = slices.Compact(slices.Sorted(slices.Values(ignored))); len(ignored) > 0 && !ours {
		n.find(Note, KindSetting, "without-effect", "These directives differ from our defaults, and have no effect here: %s. See docs/reference/directives.md.", listOf(ignored))
	}
	if len(unknown) > 0 {
		n.find(Note, KindSetting, "unknown", "clusternode does not have these directives, which may be at their defaults: %s.", listOf(unknown))
	}
	return carried
}

// add loads a value as a node would, and keeps the result.
func (s settings) add(d *config.Directive, value string, n *notes) {
	const maxValue = 1024
	loaded := config.New()
	warnings, err := loaded.Load([]string{"--" + d.Name, value}, nil)
	if err != nil || len(value) > maxValue {
		n.find(Problem, KindSetting, d.Name, "clusternode refuses the source's %s %.80q. See docs/reference/configuration.md.", d.Name, value)
		return
	}
	result := loaded.String(d.Name)
	if len(warnings) > 0 {
		n.find(Warning, KindSetting, d.Name, "clusternode lacks the source's %s %.80q, and uses %q instead.", d.Name, value, result)
	}
	if result != d.Default() {
		s[d.Name] = result
	}
}

// encodingDirectives returns the command line for a node that stores values as the new cluster will.
func (s settings) encodingDirectives() (args []string) {
	for name, value := range s {
		if strings.Contains(name, "-max-") && name != "proto-max-bulk-len" {
			args = append(args, "--"+name, value)
		}
	}
	return args
}

// line returns a directive as a line of a configuration file.
func (s settings) line(name string) string {
	value := s[name]
	if strings.ContainsAny(value, " \"'\\") || strconv.Quote(value) != `"`+value+`"` || value == "" {
		value = config.Quote(value)
	}
	return name + " " + value
}

// checkClients raises maxclients if the connections of one primary would nearly fill a node.
func (s *source) checkClients(carried settings, n *notes) {
	const name = "maxclients"
	limit := number(cmp.Or(carried[name], config.Lookup(name).Default()))
	var clients int64
	for _, p := range s.primaries {
		clients = max(clients, min(client.InfoNumber(p.info, "connected_clients"), 1<<30))
	}
	if clients > limit*4/5 {
		carried[name] = formatInt(2 * clients)
		n.find(Warning, KindSetting, name, "The source has %d connections, and a node would accept %d. The commands set maxclients to %d, so allow the nodes that many open files.", clients, limit, 2*clients)
	}
}

// checkUsers notes the ACL users other than the default one and the tool's own.
func (s *source) checkUsers(own string, n *notes) error {
	reply, _, err := ask(s.primaries[0].Conn, "ACL", "USERS")
	users := slices.DeleteFunc(client.ElementTexts(reply), func(name string) bool { return name == "default" || name == own })
	if len(users) > 0 {
		n.find(Note, KindSetting, "users", "The source has %s. Users are not copied, and all clients of a tenant have the same permissions.", errtext.Count(len(users), "other ACL user"))
	}
	return err
}

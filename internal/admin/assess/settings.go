package assess

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/errtext"
)

// carriedPatterns match the directives that applications notice. The new cluster gets the source's values of these, and no
// other directive's value is ever reported.
var carriedPatterns = []string{
	"*-max-listpack-*", "set-max-intset-entries", "stream-node-max-*", "hll-sparse-max-bytes", "proto-max-bulk-len",
	"client-query-buffer-limit", "busy-reply-threshold", "timeout", "lfu-*", "maxmemory-policy", "notify-keyspace-events", "bf-*", "cf-*", "ts-*",
}

func isCarried(name string) bool {
	return slices.ContainsFunc(carriedPatterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // The patterns are valid.
		return matches
	})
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
	var unknown, ignored []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		value := values[name]
		d := config.Lookup(name)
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
		case isCarried(d.Name) && !d.Sensitive() && !safetext.SuggestsSecret(d.Name):
			carried.add(d, value, n)
		}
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

// checkUsers notes the ACL users other than the default one and the tool's own.
func (s *source) checkUsers(own string, n *notes) error {
	reply, _, err := ask(s.primaries[0].Conn, "ACL", "USERS")
	users := slices.DeleteFunc(client.ElementTexts(reply), func(name string) bool { return name == "default" || name == own })
	if len(users) > 0 {
		n.find(Note, KindSetting, "users", "The source has %s. Users are not copied, and all clients of a tenant have the same permissions.", errtext.Count(len(users), "other ACL user"))
	}
	return err
}

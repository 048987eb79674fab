package health

import (
	"slices"
	"strings"

	"clusternode/metrics"
)

// Report is what a node publishes about its health.
type Report struct {
	Findings []Finding

	// The rest is set only in a cluster.
	Shard   string
	Setting func(name string) string
	// Digests stand for data that must be equal on all nodes, such as the users. They must not reveal secrets.
	Digests func() map[string]string
}

// The lines of INFO health begin with these words. All but status are followed by a kind or a directive.
const (
	statusField   = "health_status"
	problemPrefix = "problem_"
	warningPrefix = "warning_"
	commandPrefix = "command_"
	settingPrefix = "setting_"
)

var (
	toField   = strings.NewReplacer("-", "_")
	fromField = strings.NewReplacer("_", "-")
)

// Fields returns the fields of INFO health.
func Fields() []metrics.Item[*Report] {
	items := []metrics.Item[*Report]{metrics.Label(statusField, (*Report).status)}
	optional := func(name string, read func(*Report) string) {
		items = append(items, metrics.Label(toField.Replace(name), read).When(func(r *Report) bool { return read(r) != "" }))
	}
	for _, s := range Catalog {
		prefix := problemPrefix
		if s.Warning {
			prefix = warningPrefix
		}
		// Some clients take a value with "," and "=" for a list of fields.
		optional(prefix+string(s.Kind), func(r *Report) string { return strings.ReplaceAll(r.find(s.Kind).Text, "=", " ") })
		optional(commandPrefix+string(s.Kind), func(r *Report) string { return r.find(s.Kind).Command })
	}
	for _, name := range slices.Concat(ClusterSettings, ShardSettings) {
		field := metrics.Label(toField.Replace(settingPrefix+name), func(r *Report) string { return r.Setting(name) })
		items = append(items, field.When(func(r *Report) bool { return r.Setting != nil }))
	}
	return items
}

// Series returns the Prometheus series of a report.
func Series() []metrics.Item[*Report] {
	family := func(rows func(*Report, func(...string)), name, help string, labels ...string) metrics.Item[*Report] {
		return &metrics.Family[*Report]{
			Rows: func(r *Report, yield func(*metrics.Row)) {
				rows(r, func(values ...string) {
					yield(&metrics.Row{Labels: values, Fields: []metrics.Field{{Name: "one", Value: metrics.Int(1)}}})
				})
			},
			Series: []metrics.Series{{Name: name, Help: help, Kind: metrics.Level, Labels: labels, Field: "one"}},
		}
	}
	return []metrics.Item[*Report]{
		family((*Report).conditionRows, "health_condition", "An unhealthy state of the node. INFO health has the cause.", "kind", "level"),
		family((*Report).settingRows, "health_setting", "A value that should be equal in the whole cluster, or in a shard.", "name", "scope", "value"),
	}
}

func (r *Report) conditionRows(row func(...string)) {
	for _, f := range r.Findings {
		row(string(f.Kind), f.level())
	}
}

func (r *Report) settingRows(row func(...string)) {
	if r.Setting == nil {
		return
	}
	for _, name := range ClusterSettings {
		row(name, "cluster", r.Setting(name))
	}
	for _, name := range ShardSettings {
		row(name, r.Shard, r.Setting(name))
	}
	for name, value := range r.Digests() {
		row(name, "cluster", value)
	}
}

func (f Finding) level() string {
	if f.Warning {
		return "warning"
	}
	return "problem"
}

func (r *Report) find(kind Kind) Finding {
	for _, f := range r.Findings {
		if f.Kind == kind {
			return f
		}
	}
	return Finding{}
}

func (r *Report) status() string {
	status := "ok"
	for _, f := range r.Findings {
		if status != "problem" {
			status = f.level()
		}
	}
	return status
}

// Parse reads the health section of an INFO reply, including the kinds of later releases. It reports false if the reply
// has no such section.
func Parse(info string) (found []Finding, settings map[string]string, ok bool) {
	_, section, ok := strings.Cut(info, "# Health\r\n"+statusField+":")
	section, _, _ = strings.Cut(section, "\n#")
	lines := split(section, "\n", ":")
	settings = map[string]string{}
	for line := range strings.Lines(section) {
		name, _, _ := strings.Cut(line, ":")
		if setting, is := strings.CutPrefix(name, settingPrefix); is {
			settings[fromField.Replace(setting)] = lines[name]
		}
		for _, prefix := range []string{problemPrefix, warningPrefix} {
			if kind, is := strings.CutPrefix(name, prefix); is {
				found = append(found, Finding{Kind(fromField.Replace(kind)), prefix == warningPrefix, lines[name], lines[commandPrefix+kind]})
			}
		}
	}
	return found, settings, ok
}

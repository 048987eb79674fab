package metrics

import (
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// Shown says when INFO prints a section.
type Shown uint8

const (
	Usually  Shown = iota // without arguments, by "default", "all" and "everything"
	ByAll                 // by "all" and "everything"
	ByName                // only by its title
	IfFilled              // as Usually, but without its heading if it has no lines
)

// Section is a part of INFO.
type Section[S any] struct {
	Title string // as the heading writes it; "": not in INFO
	Shown Shown
	Items []Item[S]
}

// Registry is a table of figures.
type Registry[S any] struct {
	namespace string
	sections  []Section[S]
	layouts   []layout[S]         // one for each section
	lines     map[string][]string // of INFO, by section in lower case
}

// New makes a registry whose series begin with namespace and an underscore. A
// name that stands in the table twice is a mistake of the program: it panics.
func New[S any](namespace string, sections ...Section[S]) *Registry[S] {
	r := &Registry[S]{namespace: namespace, sections: sections, layouts: make([]layout[S], len(sections))}
	for i, sec := range sections {
		r.layouts[i].items = sec.Items
	}
	b := r.register(nil)
	r.lines = b.sections
	mustBeUnique("INFO", slices.Concat(slices.Collect(maps.Values(b.sections))...))
	mustBeUnique("series", b.seriesNames)
	return r
}

// register books all items. It also describes their series in descs, unless that is nil.
func (r *Registry[S]) register(descs descriptions) *book {
	b := &book{namespace: r.namespace, sections: make(map[string][]string), descs: descs}
	for _, sec := range r.sections {
		b.title = strings.ToLower(sec.Title)
		for _, item := range sec.Items {
			item.register(b)
		}
	}
	return b
}

// mustBeUnique sorts names, and panics if one is repeated.
func mustBeUnique(kind string, names []string) {
	slices.Sort(names)
	for i := 1; i < len(names); i++ {
		if names[i] == names[i-1] {
			panic("metrics: twice in the registry: " + kind + " " + names[i])
		}
	}
}

// descriptions has the description of each series by its name. Only a Prometheus page needs them.
type descriptions map[string]*prometheus.Desc

// book collects the names of a registry.
type book struct {
	namespace   string
	title       string              // of the current section, in lower case
	sections    map[string][]string // names of INFO lines, by title
	seriesNames []string
	descs       descriptions
}

func (b *book) lines(names ...string) {
	b.sections[b.title] = append(b.sections[b.title], names...)
}

// series books a series. line and unit are those of its figure, and are empty for a family.
func (b *book) series(s *Series, line string, unit Unit) {
	b.seriesNames = append(b.seriesNames, s.Name)
	if b.descs == nil {
		return
	}
	help := s.Help
	switch {
	case help != "":
	case line == "":
		help = s.Name + ", from INFO " + b.title
	case unit != Plain && s.Scale == 0:
		help = line + " of INFO " + b.title + ", " + string(unit)
	default:
		help = line + " of INFO " + b.title
	}
	b.descs[s.Name] = prometheus.NewDesc(b.namespace+"_"+s.Name, help, s.Labels, nil)
}

// Lines are the names of a section's figures in INFO's order, without those of
// families. The section is named in lower case.
func (r *Registry[S]) Lines(section string) []string { return r.lines[section] }

// Info appends the sections that names ask for, as INFO prints them: none,
// "default", "all", "everything" or names of sections in any case. What is not
// known is passed over.
func (r *Registry[S]) Info(b []byte, src S, names ...string) []byte {
	asked := func(name string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return len(n) == len(name) && strings.EqualFold(n, name) })
	}
	usual := len(names) == 0 || asked("default")
	all := asked("all") || asked("everything")
	start := len(b)
	for i := range r.sections {
		sec := &r.sections[i]
		if sec.Title == "" || !(all && sec.Shown != ByName || usual && (sec.Shown == Usually || sec.Shown == IfFilled) || asked(sec.Title)) {
			continue
		}
		before := len(b)
		if len(b) > start {
			b = append(b, "\r\n"...)
		}
		b = append(b, "# "...)
		b = append(b, sec.Title...)
		b = append(b, "\r\n"...)
		empty := len(b)
		b = r.layouts[i].append(b, src)
		if len(b) == empty && sec.Shown == IfFilled {
			b = b[:before]
		}
	}
	return b
}

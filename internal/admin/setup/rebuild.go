package setup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/encoding/textfile"
)

// A host that is rebuilt keeps its folder and its key. The file there is as old as the host, so it is brought up to
// date.

// unused reports whether no node has run from a folder, as when it is only copied to a host.
func (r *Result) unused(n Node) bool { return isEmptyDir(filepath.Join(r.Folder(n), dataDir)) }

// refresh gives a node's file the directives of the template, and the current secrets and seeds. It keeps its other
// lines.
func (r *Result) refresh(n Node, conf nodeConf) error {
	old, err := readLines(r.Conf(n))
	if err != nil {
		return err
	}
	current := conf.template.with(conf.membership(n)).with(conf.secretLines())
	if err := config.ReplaceFile(r.Conf(n), old.updated(current).text()); err != nil {
		return err
	}
	r.Rebuilt = append(r.Rebuilt, n)
	return nil
}

// updated is with, but leaves each directive where it is.
func (l lines) updated(others lines) (all lines) {
	for _, text := range slices.Concat(l, others) {
		switch name := nameOf(text); {
		case name == "" || !others.has(name):
			all = append(all, text)
		case !all.has(name):
			all = append(all, slices.DeleteFunc(slices.Clone(others),
				func(o string) bool { return nameOf(o) != name })...)
		}
	}
	return all
}

func readLines(path string) (l lines, err error) {
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	for line := range strings.Lines(string(text)) {
		l = append(l, strings.TrimSpace(line))
	}
	return l, err
}

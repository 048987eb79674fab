package sharing

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/sharedstate"
	"clusternode/internal/vfs"
)

// The shared settings that are in effect have a file of their own, from which a start takes them before the bus runs and
// the data is loaded. The shared state would not do for that. It may be ahead of what the node had applied, or be lost,
// and a wrong guess at appendonly loads a stale data file and then overwrites the current one.

const (
	settingsSuffix  = ".settings"
	maxSettingsFile = 2 * sharedstate.MaxSize
)

// settings applies the Setting entries.
type settings struct {
	o     Options
	path  string
	saved []config.Pair // what the file has
}

// RestoreSettings puts the shared settings into effect that were in effect when the node last ran. Call it before the
// append-only file and the bus read their directives.
func (s *Service) RestoreSettings() error {
	c, p := s.o.Config, &s.settings
	if !c.Bool("cluster-enabled") {
		return nil
	}
	p.path = c.Path("cluster-config-file") + settingsSuffix
	content, err := vfs.ReadFile(s.o.FS, p.path, maxSettingsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return p.checkMissing()
	}
	var state *sharedstate.State
	if err == nil {
		if state, err = sharedstate.Decode(content); err != nil {
			err = fmt.Errorf("between offset 0 and offset %d: %w", len(content), err) // one hash covers the file
		}
	}
	if err != nil {
		damaged := errors.Is(err, sharedstate.ErrCorrupt) || sharedstate.DamagedFormat(content) || vfs.Unreadable(err)
		err = damage.Settings.MarkIf(damaged, err)
		return fmt.Errorf("cannot read the shared settings in %s: %w. To start without them, remove the file, "+
			"and set appendonly in the configuration as the cluster has it", p.path, err)
	}
	p.saved = settingsOf(state)
	c.Override(p.saved, nil) // what fails is reported when the shared state is applied
	return nil
}

// checkMissing refuses to start without the file if it is then unknown which data file is current.
func (p *settings) checkMissing() error {
	c := p.o.Config
	content, _ := vfs.ReadFile(p.o.FS, c.Path("cluster-config-file")+".shared", sharedstate.MaxFile) // the bus reports errors
	list, _ := sharedstate.ParseFile(content)
	manifest := filepath.Join(c.Path("appenddirname"), c.String("appendfilename")+".manifest")
	for _, h := range list {
		value, ok := h.State.Get(sharedstate.Setting, "appendonly")
		if _, err := p.o.FS.Size(manifest); h.Committed && ok && (value == "yes") != c.Bool("appendonly") && err == nil {
			return fmt.Errorf("%s is missing, and the cluster's appendonly differs from this node's, so an outdated data file could be loaded. "+
				"Restore that file, or start once with --appendonly %s", p.path, value)
		}
	}
	return nil
}

func settingsOf(state *sharedstate.State) (pairs []config.Pair) {
	for name, value := range state.All(sharedstate.Setting) {
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	return pairs
}

func settingChanges(pairs []config.Pair) (changes []sharedstate.Change) {
	for _, p := range pairs {
		changes = append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: p.Name, Value: p.Value})
	}
	return changes
}

func (p *settings) apply(shared cluster.Shared) (problems []string) {
	if !shared.Confirmed || !shared.Current && shared.StateVersion == 0 { // it may be older than what is in effect
		return nil
	}
	for _, e := range p.o.Config.Override(settingsOf(shared.State), p.prepareAOF) {
		problems = append(problems, fmt.Sprintf("the setting %q: %s", e.Arg, e.Reason))
	}
	now := p.o.Config.Overrides()
	if slices.Equal(now, p.saved) {
		return problems
	}
	if err := p.save(now); err != nil {
		return append(problems, fmt.Sprintf("the settings after a restart, because it cannot write %s: %v", p.path, config.Reason(err)))
	}
	p.logChanges(now)
	p.saved = now
	return problems
}

// prepareAOF runs before appendonly changes. The next start loads the AOF even if its first rewrite has not ended, so it
// must not find the files of an earlier one.
func (p *settings) prepareAOF(on bool) error {
	switch {
	case p.o.Host.Loading():
		return errors.New("it cannot change until the dataset is loaded")
	case on:
		return p.o.SetStaleAOFAside()
	}
	return nil
}

func (p *settings) save(pairs []config.Pair) error {
	dir := filepath.Dir(p.path)
	if len(pairs) == 0 {
		if err := p.o.FS.Remove(p.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return p.o.FS.SyncDir(dir)
	}
	state, err := (*sharedstate.State)(nil).With(settingChanges(pairs)...)
	if err != nil {
		return err
	}
	return vfs.Replace(p.o.FS, dir, p.path+".tmp", p.path, state.Encode())
}

func (p *settings) logChanges(now []config.Pair) {
	for _, pair := range now {
		if slices.Contains(p.saved, pair) {
			continue
		}
		p.o.Log.Notice("The cluster has set %s to %s", pair.Name, config.Quote(pair.Value))
		if d := config.Lookup(pair.Name); d.Warning() != "" && pair.Value != d.Default() {
			p.o.Log.Warning("%s", d.Warning())
		}
	}
	for _, pair := range p.saved {
		if !slices.ContainsFunc(now, func(kept config.Pair) bool { return kept.Name == pair.Name }) {
			p.o.Log.Notice("The cluster no longer sets %s", pair.Name)
		}
	}
}

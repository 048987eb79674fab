package sharing

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/resp"
)

// handleConfig is CLUSTER CONFIG.
func (s *Service) handleConfig(x *core.Ctx) {
	words := texts(x.Args[3:])
	switch verb := strings.ToLower(string(x.Args[2])); {
	case verb == "get" && len(words) > 0:
		s.getSettings(x, words)
	case verb == "set" && len(words) > 0 && len(words)%2 == 0:
		var pairs []config.Pair
		for pair := range slices.Chunk(words, 2) {
			pairs = append(pairs, config.Pair{Name: pair[0], Value: pair[1]})
		}
		if s.permits(x, "config|set") {
			Reply(x, s.set(x, pairs))
		}
	case verb == "unset" && len(words) > 0:
		if s.permits(x, "config|set") {
			Reply(x, s.unset(words))
		}
	default:
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "cluster"))
	}
}

// getSettings replies from the state that this node has, so that it works without a majority. Names match as in CONFIG GET.
func (s *Service) getSettings(x *core.Ctx, patterns []string) {
	if !s.permits(x, "config|get") {
		return
	}
	state := s.Shared().State
	if state == nil && s.bus.View().Voters().State == "off" {
		x.W.Error("ERR Shared settings need fixed voters. Start them with CLUSTER VOTERS SET 3.")
		return
	}
	var names []string
	for _, p := range s.o.Config.Get(patterns...) {
		names = append(names, config.Lookup(p.Name).Name)
	}
	everything := slices.Contains(patterns, "*") // with the hidden directives, and those of later releases
	found := slices.DeleteFunc(settingsOf(state), func(p config.Pair) bool {
		return !everything && !slices.Contains(names, p.Name) && !slices.Contains(patterns, p.Name)
	})
	x.W.Map(len(found))
	for _, p := range found {
		x.W.BulkString(p.Name)
		x.W.BulkString(p.Value)
	}
}

func (s *Service) set(x *core.Ctx, pairs []config.Pair) error {
	if _, err := s.canonical(pairs, nil); err != nil { // without waiting for the voters
		return err
	}
	return s.changeSettings(func(current *sharedstate.State) ([]sharedstate.Change, error) {
		pairs, err := s.canonical(pairs, current)
		if err == nil {
			err = s.checkProtected(x, pairs, current)
		}
		return settingChanges(pairs), err
	})
}

// checkProtected applies this node's enable-protected-configs to the values that the cluster does not have yet.
func (s *Service) checkProtected(x *core.Ctx, pairs []config.Pair, current *sharedstate.State) error {
	for _, p := range pairs {
		if value, ok := current.Get(sharedstate.Setting, p.Name); ok && value == p.Value {
			continue
		}
		if err := s.o.Config.CheckProtected(p, s.o.Host.Local(x)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) unset(names []string) error {
	return s.changeSettings(func(current *sharedstate.State) (changes []sharedstate.Change, _ error) {
		for _, name := range names {
			if _, ok := current.Get(sharedstate.Setting, name); !ok { // else it may be one of a later release
				d, err := config.LookupShareable(name)
				if err != nil {
					return nil, err
				}
				name = d.Name
			}
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: name, Delete: true})
		}
		return changes, nil
	})
}

// changeSettings is Update for settings, which may include switches.
func (s *Service) changeSettings(edit func(*sharedstate.State) ([]sharedstate.Change, error)) error {
	end := time.Now().Add(patience)
	return s.update(end, func(current *sharedstate.State) ([]sharedstate.Change, error) {
		changes, err := edit(current)
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			if sw := s.switchOf(c.Name); sw != nil {
				more, err := s.turn(end, sw, c.Value == "yes", current)
				if err != nil {
					return nil, err
				}
				changes = append(changes, more...)
			}
		}
		return changes, nil
	})
}

// A shared value survives restarts, and only a client and a majority of the voters together can take it back. These
// bounds keep a mistake from locking out either.
const (
	minNodeTimeout = 500 // milliseconds
	spareClients   = 16
)

// canonical checks new values, and returns them as they are stored.
func (s *Service) canonical(pairs []config.Pair, current *sharedstate.State) ([]config.Pair, error) {
	pairs, err := config.Canonical(pairs, func(name string) string {
		value, _ := current.Get(sharedstate.Setting, name)
		return value
	})
	for _, p := range pairs {
		least, why := 0, ""
		switch p.Name {
		case "cluster-node-timeout":
			least, why = minNodeTimeout, "the voters could not agree on another change"
		case "maxclients":
			least, why = 2*s.bus.View().KnownNodes()+spareClients, "the cluster links could leave no room for clients"
		}
		if n, _ := strconv.Atoi(p.Value); why != "" && n < least {
			return nil, &config.SetError{Arg: p.Name, Reason: "a shared value must be at least " + strconv.Itoa(least) + ", or " + why}
		}
	}
	return pairs, err
}

// SetSwitches handles a plain CONFIG SET that changes a switch, which applies to the whole cluster. It reports false for any
// other CONFIG SET. The error has no code.
func (s *Service) SetSwitches(x *core.Ctx, pairs []config.Pair) (handled bool, err error) {
	state := s.Shared().State
	var changed []*partSwitch
	others, on := false, false
	for _, p := range pairs {
		sw, yes := s.switchOf(strings.ToLower(p.Name)), strings.EqualFold(p.Value, "yes")
		switch {
		case sw == nil:
			others = true
		case !yes && !strings.EqualFold(p.Value, "no"):
			return false, nil // CONFIG SET refuses it
		case yes != s.o.Config.Bool(sw.name) || s.pending(sw, state):
			changed, on = append(changed, sw), on || yes
		}
	}
	refuse := func(why string) (bool, error) { return true, &config.SetError{Arg: changed[0].name, Reason: why} }
	switch {
	case len(changed) == 0, s.bus == nil && !on:
		return false, nil
	case s.bus == nil:
		return refuse("it needs cluster-enabled yes")
	case others:
		return refuse("it applies to the whole cluster, so set it without other directives, or use CLUSTER CONFIG SET")
	case !MayWait(x):
		return refuse("it applies to the whole cluster, so it cannot be changed in a transaction")
	case !on && s.bus.View().Voters().State == "off": // only this node's own value can be yes
		if err = s.o.Config.Set(pairs, false); err == nil {
			for _, sw := range changed {
				sw.wanted.Store(false)
			}
		}
	default:
		err = s.set(x, pairs)
	}
	if err != nil {
		return true, errtext.Wording(withoutCode(err))
	}
	return true, nil
}

// checkSettings validates the settings of a state that comes from outside.
func (s *Service) checkSettings(state *sharedstate.State) error {
	pairs := settingsOf(state)
	canonical, err := s.canonical(pairs, nil)
	if err == nil && !slices.Equal(pairs, canonical) {
		return errors.New("its settings are not in canonical form")
	}
	return err
}

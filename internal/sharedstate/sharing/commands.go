package sharing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant/catalog"
	"clusternode/resp"
)

// Handlers returns CLUSTER CONFIG, SHARED and TENANT.
func (s *Service) Handlers() map[string]core.Handler {
	inCluster := func(h core.Handler) core.Handler {
		return func(x *core.Ctx) {
			if s.bus == nil {
				x.W.Error(resp.ErrNoCluster)
				return
			}
			h(x)
		}
	}
	return map[string]core.Handler{
		"cluster|config": inCluster(s.handleConfig), "cluster|shared": inCluster(s.handleShared), "cluster|tenant": inCluster(s.handleTenant),
	}
}

// HandleAdopt registers the handler of CLUSTER SHARED ADOPT, whose users begin at x.Args[3]. It may wait, and its
// permissions have been checked. Call it before clients are served.
func (s *Service) HandleAdopt(h core.Handler) { s.adopt = h }

// handleShared is CLUSTER SHARED.
func (s *Service) handleShared(x *core.Ctx) {
	switch verb, n := strings.ToLower(string(x.Args[2])), len(x.Args)-3; {
	case verb == "status" && n == 0:
		s.Status().write(x.W)
	case verb == "dump" && n == 0:
		s.dump(x)
	case verb == "restore" && n == 1:
		Reply(x, s.restore(x, x.Args[3]))
	case verb == "recover" && n == 0:
		Reply(x, s.recoverState(x))
	case verb == "adopt" && n > 0 && s.adopt != nil:
		if s.permits(x, "acl|setuser") {
			s.adopt(x)
		}
	default:
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "cluster"))
	}
}

func (s *Service) dump(x *core.Ctx) {
	shared, err := s.read(time.Now().Add(patience))
	if late, ok := err.(*timeoutError); ok {
		err = &cluster.SharedPending{WaitsFor: late.waitsFor}
	} else if err == nil {
		err = s.denial(x, toRead.of(shared.State)...)
	}
	if err != nil {
		Reply(x, err)
		return
	}
	x.W.Bulk(shared.State.Encode())
}

func (s *Service) restore(x *core.Ctx, payload []byte) error {
	if err := s.denial(x, toWrite.settings...); err != nil {
		return err
	}
	state, err := sharedstate.Decode(payload)
	if err != nil {
		return fmt.Errorf("ERR The payload is not from CLUSTER SHARED DUMP, or is damaged: %w", err)
	}
	if err := s.denial(x, toWrite.of(state)...); err != nil {
		return err
	}
	err = s.checkSettings(state)
	for _, sw := range s.switches {
		if err == nil && sw.part != nil {
			err = sw.part.Check(state)
		}
	}
	if err != nil {
		return errtext.Phrase("ERR The payload cannot be restored: %s", withoutCode(err))
	}
	end := time.Now().Add(patience)
	return s.update(end, func(current *sharedstate.State) ([]sharedstate.Change, error) {
		if err := s.checkProtected(x, settingsOf(state), current); err != nil {
			return nil, errtext.Phrase("ERR The payload cannot be restored: %s", err)
		}
		err := s.denial(x, toWrite.of(current)...)
		if err == nil && IsOn(state, FunctionsSwitch) && !IsOn(current, FunctionsSwitch) {
			err = s.checkLocalLibraries(end, state)
		}
		// The keys on the nodes depend on the tenants' numbers, so only CLUSTER TENANT changes them.
		// Search indexes have such numbers too, and are restored with the keys.
		stays := func(c sharedstate.Change) bool { return catalog.Concerns(c) || c.Kind == sharedstate.Search }
		return slices.DeleteFunc(sharedstate.Diff(current, state), stays), err
	})
}

// checkLocalLibraries refuses a state that would delete a library which has never been shared.
func (s *Service) checkLocalLibraries(end time.Time, state *sharedstate.State) error {
	nodes, err := s.survey(end)
	for _, n := range nodes {
		for name := range n.State.All(sharedstate.Library) {
			if _, kept := state.Get(sharedstate.Library, name); !kept {
				return errtext.Phrase("ERR The payload turns on %s, which would delete the library '%s' of node %s. Delete it first with FUNCTION DELETE.",
					FunctionsSwitch, name, cmp.Or(n.Name, n.ID))
			}
		}
	}
	return err
}

func (s *Service) recoverState(x *core.Ctx) error {
	if err := s.denial(x, toWrite.of(s.Shared().State)...); err != nil {
		return err
	}
	// The settings in effect may be newer than the node's state, and the data files depend on them. A switch belongs to
	// the users or libraries of its state, which it would otherwise delete.
	inEffect := slices.DeleteFunc(s.o.Config.Overrides(), func(p config.Pair) bool { return s.switchOf(p.Name) != nil })
	state, err := s.Shared().State.With(settingChanges(inEffect)...)
	if err != nil {
		return err
	}
	end := time.Now().Add(patience)
	err = s.ask(end, func(m *cluster.Machine, now, _ time.Duration) error { return m.RecoverShared(now, state) })
	if late, ok := err.(*timeoutError); ok {
		late.proposed = true
	}
	if err != nil {
		return err
	}
	return s.awaitApplied(end, s.Shared().Version)
}

// standIns are the commands that reading or replacing a whole state stands for.
type standIns struct{ settings, users, libraries, tenants []string }

var (
	toRead  = standIns{[]string{"config|get"}, []string{"acl|list"}, []string{"function|dump"}, []string{"cluster|tenant"}}
	toWrite = standIns{[]string{"config|set"}, []string{"acl|setuser", "acl|deluser"}, []string{"function|restore"}, []string{"cluster|tenant"}}
)

// of returns the commands for the kinds that a state shares.
func (c standIns) of(state *sharedstate.State) []string {
	names := slices.Clone(c.settings)
	if state.Len(sharedstate.User) > 0 || IsOn(state, UsersSwitch) {
		names = append(names, c.users...)
	}
	if state.Len(sharedstate.Library) > 0 || IsOn(state, FunctionsSwitch) {
		names = append(names, c.libraries...)
	}
	if state.Len(sharedstate.Tenant) > 0 {
		names = append(names, c.tenants...)
	}
	return names
}

// denial refuses a client that could not run the subcommands, which are given by their full names.
func (s *Service) denial(x *core.Ctx, names ...string) error {
	for _, name := range names {
		spec := x.Env.Table.Original(name)
		parent := spec.Parent()
		// Whoever renames a command keeps it from those who do not know the new name.
		if x.Env.Table.Lookup([]byte(parent.Name)) != parent {
			return errtext.Phrase("ERR This command stands for %s, which rename-command has renamed or removed on this node",
				strings.ToUpper(parent.Name+" "+spec.Name))
		}
		if text := s.o.Host.Denial(x, spec, [][]byte{[]byte(parent.Name), []byte(spec.Name)}); text != "" {
			return errtext.Wording(text)
		}
	}
	return nil
}

// permits replies with the denial, if there is one.
func (s *Service) permits(x *core.Ctx, name string) bool {
	err := s.denial(x, name)
	if err != nil {
		Reply(x, err)
	}
	return err == nil
}

func texts(args [][]byte) []string {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = string(a)
	}
	return words
}

func withoutCode(err error) string { return strings.TrimPrefix(err.Error(), "ERR ") }

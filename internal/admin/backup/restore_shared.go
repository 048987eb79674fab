package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant/catalog"
)

// A backup's shared state is merged into that of the target, as its keys are: nothing is deleted, and a different value
// is overwritten only with Replace. It happens in three steps:
//
//  1. The switches are turned on with CLUSTER CONFIG SET, which keeps the users and libraries that the target has.
//     So are value-compression and list-compress-depth (restore_compression.go).
//  2. Libraries are loaded like those of the RDB files.
//  3. Settings and users follow the keys, because they can take permissions from this tool or limit its commands.

// restoredMark is a reserved name that no user can have. It shows that a cluster has got users from a restore, also
// after all of them have been deleted.
var restoredMark = sharedstate.Change{Kind: sharedstate.Reserved, Name: "restored users"}

// hasHadUsers reports whether the target's shared state shows any trace of a user or a tenant.
func hasHadUsers(v *topology.View) (bool, error) {
	if v.Shared().Version == 0 {
		return false, nil
	}
	s, err := dumpShared(v.SharingNode())
	if err != nil {
		return false, withoutShared(err)
	}
	return s.UsesTenants() || s.Len(sharedstate.User)+s.Len(sharedstate.Adopted)+s.Len(sharedstate.Reserved) > 0, nil
}

// sharedRestore restores the shared state of a backup through one node.
type sharedRestore struct {
	*restoreRun
	backup  *sharedstate.State
	changed []string // labels of the settings and users that have been set
}

func (r *sharedRestore) node() *topology.Node { return r.target.view.SharingNode() }

// maxMemory returns the maxmemory that the restore will set, or 0.
func (r *sharedRestore) maxMemory() int64 {
	if r.backup == nil {
		return 0
	}
	text, _ := r.backup.Get(sharedstate.Setting, "maxmemory")
	bytes, _ := config.ParseMemory(text)
	return int64(bytes)
}

// requireRoom fails if the backup's maxmemory would make a primary evict the keys that were just restored.
func (r *sharedRestore) requireRoom() error {
	if err := r.requirePlainRoom(); err != nil {
		return err
	}
	limit := r.maxMemory()
	policy, setsPolicy := r.backup.Get(sharedstate.Setting, "maxmemory-policy")
	for _, n := range r.target.view.Primaries() {
		after := r.target.state(n)
		if limit == after.MaxMemory {
			continue
		}
		after.MaxMemory = limit
		if setsPolicy {
			after.Evicts = policy != "noeviction"
		}
		if aboutToEvict(after) && !r.DryRun {
			var err error
			if after.UsedMemory, err = r.awaitCompression(n, limit); err != nil {
				return err
			}
		}
		if aboutToEvict(after) {
			return fmt.Errorf("%s uses %d bytes, so it would evict keys with the source's maxmemory of %d", n.Addr, after.UsedMemory, limit)
		}
	}
	return nil
}

// withoutShared ends an error that --no-shared avoids.
func withoutShared(err error) error {
	return fmt.Errorf("cannot restore the shared state: %w\nNothing was changed. To restore only keys and function libraries, use --no-shared", err)
}

// portable returns a state without tenants, search indexes and the archive-* settings, or nil if nothing remains.
// With those settings, a copy would write to the source's store, and a backup could decide where the target sends
// its data. With noSettings, only the two switches remain of the settings.
func portable(s *sharedstate.State, noSettings bool) (*sharedstate.State, error) {
	var changes []sharedstate.Change
	for name := range s.All(sharedstate.Setting) {
		isSwitch := name == topology.UsersSwitch || name == topology.FunctionsSwitch
		if noSettings && !isSwitch || strings.HasPrefix(strings.ToLower(name), "archive-") {
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: name, Delete: true})
		}
	}
	if s.Len(sharedstate.Setting)+s.Len(sharedstate.User)+s.Len(sharedstate.Library) == len(changes) {
		return nil, nil
	}
	for _, c := range sharedstate.Diff(s, nil) {
		isMark := c.Kind == restoredMark.Kind && c.Name == restoredMark.Name
		if catalog.Concerns(c) || c.Kind == sharedstate.Search || isMark { // The target gives tenants its own numbers.
			changes = append(changes, c)
		}
	}
	return s.With(changes...)
}

func isOn(s *sharedstate.State, name string) bool {
	value, _ := s.Get(sharedstate.Setting, name)
	return value == "yes"
}

// check fails if the target cannot take the state. It changes nothing.
func (r *sharedRestore) check() error {
	if r.target.view.Nodes[0].Standalone() {
		return withoutShared(errors.New("the target is not a cluster"))
	}
	if err := r.target.view.CheckSharing(); err != nil {
		return withoutShared(err)
	}
	current, err := dumpShared(r.node())
	if err != nil {
		return withoutShared(err)
	}
	if err := r.checkPermissions(current); err != nil {
		return withoutShared(err)
	}
	if r.Replace || r.Resuming { // When resuming, finish keeps and reports the values that differ.
		return nil
	}
	users, err := r.users()
	if err != nil {
		return withoutShared(err)
	}
	var conflicts []string
	for _, c := range r.changes(current) {
		_, exists := current.Get(c.Kind, c.Name)
		if exists || c.Kind == sharedstate.User && slices.ContainsFunc(users[c.Name], func(line string) bool { return line != c.Value }) {
			conflicts = append(conflicts, label(c))
		}
	}
	if len(conflicts) > 0 {
		return conflictError{fmt.Errorf("the cluster has other values than the backup for %s. %s Use --no-shared to restore "+
			"only keys and function libraries, or --replace to overwrite these values and existing keys; nothing was changed", SomeOf(conflicts), partialAdvice)}
	}
	return nil
}

// checkPermissions sends RESTORE with a setting that does not exist. A node checks that only after the permissions,
// which depend on the switches of the payload.
func (r *sharedRestore) checkPermissions(current *sharedstate.State) error {
	changes := []sharedstate.Change{{Kind: sharedstate.Setting, Name: "no-such-directive"}}
	for _, name := range r.switches() {
		changes = append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: name, Value: "yes"})
	}
	probe, err := current.With(changes...)
	if err != nil {
		return err
	}
	if _, err = r.node().Conn.Do("CLUSTER", "SHARED", "RESTORE", string(probe.Encode())); strings.Contains(client.ErrorReply(err), changes[0].Name) {
		return nil
	}
	return err
}

// switches returns those that are on in the backup.
func (r *sharedRestore) switches() []string {
	return slices.DeleteFunc([]string{topology.UsersSwitch, topology.FunctionsSwitch}, func(name string) bool { return !isOn(r.backup, name) })
}

func label(c sharedstate.Change) string {
	if c.Kind == sharedstate.Setting {
		return "setting " + c.Name
	}
	return "user " + c.Name
}

// changes returns the settings and users of the backup that current lacks. No switch is turned off, because that would
// stop sharing what the target has.
func (r *sharedRestore) changes(current *sharedstate.State) []sharedstate.Change {
	return slices.DeleteFunc(sharedstate.Diff(current, r.backup), func(c sharedstate.Change) bool {
		isSwitch := c.Kind == sharedstate.Setting && (c.Name == topology.UsersSwitch || c.Name == topology.FunctionsSwitch)
		return c.Delete || c.Kind == sharedstate.Library || isSwitch && c.Value != "yes"
	})
}

// users returns the different lines of ACL LIST that the nodes have for each user. It asks only if the backup has users.
func (r *sharedRestore) users() (map[string][]string, error) {
	lines := map[string][]string{}
	if r.backup.Len(sharedstate.User)+r.backup.Len(sharedstate.Adopted) == 0 {
		return lines, nil
	}
	for _, n := range r.target.view.Alive() {
		list, err := n.Conn.Do("ACL", "LIST")
		if err != nil {
			return nil, err
		}
		for _, line := range client.ElementTexts(list) {
			if name, _, _ := strings.Cut(strings.TrimPrefix(line, "user "), " "); !slices.Contains(lines[name], line) {
				lines[name] = append(lines[name], line)
			}
		}
	}
	return lines, nil
}

// libraries returns the code of the backup's shared libraries. They are exact, while the RDB files of the shards may
// have been written during a change.
func (r *sharedRestore) libraries() (codes []string) {
	for _, code := range r.backup.All(sharedstate.Library) {
		codes = append(codes, code)
	}
	return codes
}

// turnOn turns on the switches that are on in the backup.
func (r *sharedRestore) turnOn() error {
	command := []string{"CLUSTER", "CONFIG", "SET"}
	for _, name := range r.switches() {
		command = append(command, name, "yes")
	}
	if len(command) == 3 {
		return nil
	}
	if _, err := r.node().Conn.Do(command...); err != nil {
		return fmt.Errorf("cannot turn sharing on: %w\nTo restore only keys and function libraries, use --no-shared", err)
	}
	return nil
}

// finish restores the settings and users, and returns those that it has left out.
func (r *sharedRestore) finish() (leftOut []string, err error) {
	users, err := r.users()
	if err != nil {
		return nil, err
	}
	// The dump comes last, to keep short the time in which RESTORE would undo another client's change.
	current, err := dumpShared(r.node())
	if err != nil {
		return nil, err
	}
	changes := slices.DeleteFunc(r.changes(current), func(c sharedstate.Change) bool {
		_, shared := current.Get(c.Kind, c.Name)
		_, sharedUser := current.Get(sharedstate.User, c.Name)
		// The entry of an adopted name counts too, because it would disable a local user.
		local := c.Kind != sharedstate.Setting && !sharedUser && users[c.Name] != nil
		skip := local || shared && !r.Replace
		line, _ := r.backup.Get(sharedstate.User, c.Name)
		if skip && (!local || !slices.Equal(users[c.Name], []string{line})) && !slices.Contains(leftOut, label(c)) {
			leftOut = append(leftOut, label(c))
		}
		return skip
	})
	for _, c := range changes {
		r.noteChanged(c)
	}
	if len(changes) == 0 || r.DryRun {
		return leftOut, nil
	}
	if slices.ContainsFunc(changes, func(c sharedstate.Change) bool { return c.Kind == sharedstate.User }) {
		changes = append(changes, restoredMark)
	}
	merged, err := current.With(changes...)
	if err == nil {
		_, err = r.node().Conn.Do("CLUSTER", "SHARED", "RESTORE", string(merged.Encode()))
	}
	return leftOut, err
}

func (r *sharedRestore) noteChanged(c sharedstate.Change) {
	if !slices.Contains(r.changed, label(c)) {
		r.changed = append(r.changed, label(c))
	}
}

// describe tells what will be restored. It names the settings, since they may not suit a cluster of another size.
func (r *sharedRestore) describe() {
	counts := topology.Shared{Settings: r.backup.Len(sharedstate.Setting), Users: r.backup.Len(sharedstate.User), Libraries: r.backup.Len(sharedstate.Library)}
	r.Note("The backup has a shared state with %s.", counts.Contents())
	if names := slices.Sorted(maps.Keys(maps.Collect(r.backup.All(sharedstate.Setting)))); len(names) > 0 {
		r.Note("These settings will apply to every node: %s.", strings.Join(names, " "))
	}
}

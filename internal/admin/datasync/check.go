package datasync

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/keyspec"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/slots"
)

// syncNode is a primary with slots, as the checks before a sync see it.
type syncNode struct {
	*topology.Node
	info string
	keys int64

	otherKeys int64                  // in databases that are left out
	ofTenant  map[slots.Tenant]int64 // otherKeys by tenant
}

// Prepare checks both sides and sets up the shards. It returns the number of keys to copy, and the number that the
// target has. It restores the settings that a killed run has left. A target that refuses writes since a cutover cannot
// be checked fully, so Prepare first calls confirm with those numbers, and lifts the refusal.
func (y *Syncer) Prepare(confirm func(keys, existing int) error) (keys, existing int, err error) {
	s := y.s
	sourceView, standalone, err := s.LookSide(y.o.Source, y.o.SourceWho)
	if err != nil {
		return 0, 0, y.o.ExplainSource(err)
	}
	defer sourceView.Close()
	if err := sourceView.NeedsClientPort(); err != nil {
		return 0, 0, err
	}
	y.source = newSide(sourceView, y.o.SourceWho, standalone)
	targetView, standalone, err := s.LookSide(y.o.Target, s.Who)
	if err != nil {
		return 0, 0, err
	}
	defer targetView.Close()
	if proxy := targetView.Proxy; proxy != nil && (proxy.Tenant == "" || y.o.Scope.IntoTenant()) { // A tenant's own login can take a copy.
		return 0, 0, proxy
	}
	y.target = newSyncTarget(newSide(targetView, s.Who, standalone), y.o.Settings, y.report.Notice)
	y.target.proxied = targetView.Proxy != nil
	if err := s.RestoreSettings(y.o.Settings, targetView); err != nil {
		return 0, 0, err
	}

	if y.o.EnableNotifications {
		if err := s.RestoreSettings(y.o.Settings, sourceView); err != nil {
			return 0, 0, y.o.ExplainSource(err)
		}
	}

	layout := &y.target.accepts.Layout
	if layout.Source, err = sourceView.Pinning(); err != nil {
		return 0, 0, err
	}
	if layout.Target, err = targetView.Pinning(); err != nil {
		return 0, 0, err
	}
	y.target.shifted.pinning = layout.Target
	if err := y.chooseDatabases(sourceView, targetView); err != nil {
		return 0, 0, err
	}
	sources, err := syncNodes(sourceView, layout.Databases.Target)
	if err != nil {
		return 0, 0, y.o.ExplainSource(err)
	}
	targets, err := syncNodes(targetView, layout.Databases.Source)
	if err != nil {
		return 0, 0, err
	}
	if err := checkDistinct(sources, targets); err != nil && y.target.tenants.oneTenant() {
		return 0, 0, fmt.Errorf("%w. Within one cluster, use backup and restore", err)
	}
	sources, targets = holdersOf(layout.from, sources), holdersOf(layout.to, targets)
	s.Note("Source: %s.", describeSide(sources))
	s.Note("Target: %s.", describeSide(targets))
	run := func(checks ...func(sources, targets []syncNode) error) error {
		for _, check := range checks {
			if err := y.retry(func() error { return check(sources, targets) }); err != nil {
				return fmt.Errorf("%w; nothing was changed", err)
			}
		}
		return nil
	}
	err = run(checkDistinct, checkVersions, y.chooseMethod, y.checkNotMoved, y.checkEmpty, y.checkDatabases, y.checkMemory,
		y.checkTenantMemory)
	if err != nil {
		return 0, 0, err
	}
	opened, err := y.openTarget(targets, func() error { return confirm(totalKeys(sources), totalKeys(targets)) })
	if err == nil {
		err = run(y.learnTarget, y.checkTargetCommands, y.checkIndexes, y.checkCutover,
			y.checkWhole, y.checkWatch, y.checkWait)
	}
	if err != nil {
		if _, failure := y.target.change(context.WithoutCancel(y.ctx), opened, y.refusals().refuseWrites); failure != nil {
			err = fmt.Errorf("%w\nHowever, the target now accepts writes: %w", err, failure)
		}
		return 0, 0, err
	}
	if y.from.Method == PSYNC {
		y.warnOfFilterDefaults(sources, targets)
	}
	for _, n := range sources {
		left := n.otherKeys
		if layout.skipsTenants {
			left = n.ofTenant[layout.from]
		}
		if left > 0 {
			y.report.Warning(fmt.Sprintf("%s has %s in databases that --map-db does not name. They are not copied.", n.Addr, errtext.Count(int(left), "key")))
		}
		if y.from.Method == PSYNC && client.InfoField(n.info, "min_slaves_good_slaves") != "" {
			y.report.Warning(fmt.Sprintf("%s counts sync as a replica for min-replicas-to-write. Raise that directive by one while sync runs.", n.Addr))
		}
		sh := &syncShard{y: y, slots: n.Slots, keys: n.keys, source: primary{addr: n.Addr, runID: client.InfoField(n.info, "run_id")}}
		sh.engine = NewShard(sh, &sh.slots, &y.from, &y.target.accepts, y.o.Replace)
		y.shards = append(y.shards, sh)
	}
	return totalKeys(sources), totalKeys(targets), nil
}

// Recheck verifies that the target has stayed empty since Prepare.
func (y *Syncer) Recheck() error {
	if y.o.Replace {
		return nil
	}
	v, _, err := y.s.LookSide(y.o.Target, y.s.Who)
	if err != nil {
		return err
	}
	defer v.Close()
	targets, err := syncNodes(v, y.target.accepts.Layout.Databases.Source)
	if err == nil {
		err = y.retry(func() error { return y.checkEmpty(nil, targets) })
	}
	if err != nil {
		return fmt.Errorf("%w; nothing was changed", err)
	}
	return nil
}

// syncNodes returns the primaries that own slots, in the order of their slots. It counts the keys of the databases
// for which mapped reports true.
func syncNodes(v *topology.View, mapped func(db int) (int, bool)) (nodes []syncNode, err error) {
	for _, n := range v.Primaries() {
		if len(n.Migrating)+len(n.Importing) > 0 {
			return nil, fmt.Errorf("%s has an importing or migrating slot: finish the resharding first, or run clusternode cluster fix", n.Addr)
		}
		if n.Slots.Empty() {
			continue
		}
		found := syncNode{Node: n, ofTenant: map[slots.Tenant]int64{}}
		if found.info, err = n.Conn.KeyspaceInfo(); err != nil {
			return nil, err
		}
		for _, db := range databasesIn(found.info) {
			if _, ok := mapped(int(db.index)); ok {
				found.keys += db.keys
			} else {
				found.otherKeys += db.keys
				found.ofTenant[slots.TenantOf(int(db.index))] += db.keys
			}
		}
		nodes = append(nodes, found)
	}
	first := func(n syncNode) int {
		for slot := range n.Slots.All() {
			return int(slot)
		}
		return 0
	}
	slices.SortFunc(nodes, func(a, b syncNode) int { return cmp.Compare(first(a), first(b)) })
	return nodes, nil
}

func nodeAddrs(nodes []syncNode) (addrs []string) {
	for _, n := range nodes {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

func totalKeys(nodes []syncNode) (keys int) {
	for _, n := range nodes {
		keys += int(n.keys)
	}
	return keys
}

func (n syncNode) product() string {
	if version := client.InfoField(n.info, "clusternode_version"); version != "" {
		return "clusternode " + version
	}
	if version := client.InfoField(n.info, "valkey_version"); version != "" {
		return "Valkey " + version
	}
	return "Redis " + client.InfoField(n.info, "redis_version")
}

// dataSize is the memory that the node's keys take.
func (n syncNode) dataSize() int64 {
	if n.keys == 0 {
		return 0
	}
	return int64(float64(client.InfoNumber(n.info, "used_memory_dataset")) * (float64(n.keys) / float64(n.keys+n.otherKeys)))
}

func describeSide(nodes []syncNode) string {
	var size int64
	for _, n := range nodes {
		size += n.dataSize()
	}
	return fmt.Sprintf("%s, %s, %s, %s", errtext.Count(len(nodes), "shard"), nodes[0].product(), errtext.Count(totalKeys(nodes), "key"), units.FormatSize(size))
}

func checkDistinct(sources, targets []syncNode) error {
	for _, source := range sources {
		for _, target := range targets {
			if client.InfoField(source.info, "run_id") == client.InfoField(target.info, "run_id") {
				return errSameNode(target.Addr)
			}
		}
	}
	return nil
}

func checkVersions(_, targets []syncNode) error {
	for _, n := range targets {
		if allowed.MajorVersion(n.info) < 7 {
			return fmt.Errorf("%s runs %s, and the target of sync must be Redis 7.0 or later", n.Addr, n.product())
		}
		if client.InfoField(n.info, "run_id") == "" {
			return fmt.Errorf("%s has no run_id in INFO, so sync could not notice that the target has restarted and "+
				"lost writes: choose another target", n.Addr)
		}
	}
	return nil
}

func (y *Syncer) checkEmpty(_, targets []syncNode) error {
	wanted, conflict, err := y.sourceLibraries()
	if err = cmp.Or(y.o.ExplainSource(err), conflict); err != nil || y.o.Replace {
		return err
	}
	for _, n := range targets {
		if n.keys > 0 {
			return fmt.Errorf("the target is not empty: %s has %s. Copy into an empty database or tenant with --map-db or --tenant, or use --replace to delete the target's data", n.Addr, errtext.Count(int(n.keys), "key"))
		}
		if y.o.NoFunctions {
			continue
		}
		libraries, err := n.LibrariesOf(y.target.tenants.to)
		if err != nil {
			return err
		}
		for name, code := range libraries {
			if y.replaces(wanted, name, code) {
				return fmt.Errorf("the target is not empty: %s has function library %q. Use --replace to delete the target's data", n.Addr, name)
			}
		}
	}
	return nil
}

func (y *Syncer) checkDatabases(sources, targets []syncNode) error {
	layout := &y.target.accepts.Layout
	var highest int64
	need := "the source has keys in"
	for _, n := range sources {
		for _, db := range databasesIn(n.info) {
			if err := layout.omission(db.index); err != nil {
				return err
			}
			if to, copied := layout.target(db.index); copied {
				highest = max(highest, to)
			}
		}
	}
	if layout.to != 0 {
		return nil
	}
	if layout.listed {
		highest, need = int64(slices.Max(slices.Collect(maps.Values(y.o.Databases)))), "--map-db names"
	}
	for _, n := range targets {
		if _, err := n.Conn.All([]string{"SELECT", strconv.FormatInt(highest, 10)}, []string{"SELECT", "0"}); err != nil {
			return fmt.Errorf("%s database %d, which the target lacks (set cluster-databases, or databases outside a cluster, to at least %d): %w", need, highest, highest+1, err)
		}
	}
	return nil
}

// learnTarget finds out what all primaries of the target accept.
func (y *Syncer) learnTarget(_, targets []syncNode) error {
	t := &y.target.accepts
	t.ImportMode, t.Versions, t.MaxArgument = true, slices.Clone(dumpconv.Versions), 1<<62
	why := "The target has no import-mode. Its TTLs"
	t.WholeValues = y.from.Method == Scan
	if t.WholeValues {
		t.ImportMode = false
	}
	if y.target.tenants.onTarget { // Import mode would stop the expiration and eviction of their keys.
		t.ImportMode, why = false, "The target has tenants, so import-mode stays off. The copied TTLs"
	}
	for _, n := range targets {
		n.Conn.Wait = min(n.Conn.Wait, client.Timeout) // A pause would hold the reply for long.
		versions, err := dumpconv.Accepted(n.Conn, &n.Slots)
		n.Conn.Endure()
		if err != nil && client.ErrorReply(err) == "" && !client.IsLost(err) { // This is the first write command, and the node has answered others.
			return fmt.Errorf("%s does not answer write commands: if an earlier cutover has paused it, wait or run CLIENT UNPAUSE on all its cluster's nodes (%w)", n.Addr, err)
		}
		if err != nil {
			return err
		}
		t.Versions = slices.DeleteFunc(t.Versions, func(v int) bool { return !slices.Contains(versions, v) })
		mode, err := n.Conn.ConfigValue("import-mode")
		if err != nil {
			return err
		}
		if t.ImportMode = t.ImportMode && mode != ""; mode == "yes" {
			y.report.Warning(fmt.Sprintf("%s already has import-mode yes, and will keep it. Set it to no after the sync, or its keys will not expire.", n.Addr))
		}
		limit, err := n.Conn.ConfigValue("proto-max-bulk-len")
		if err != nil {
			return err
		}
		bytes, _ := strconv.ParseInt(limit, 10, 64) // 0 if the node does not tell
		t.MaxArgument = min(t.MaxArgument, cmp.Or(bytes, dumpconv.DefaultMaxPayload))
	}
	if t.shiftsTTLs() {
		y.s.Note("%s will be about 1,100 years too long until sync ends.", why)
	}
	commands, err := targets[0].Conn.Do("COMMAND")
	t.Commands = keyspec.Parse(commands)
	return err
}

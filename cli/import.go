package cli

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

var importSubcommand = subcommand{
	name: "import", args: "HOST:PORT", least: 1, most: 1,
	summary: "Import the keys of a standalone server",
	description: `Moves the keys of a standalone server, with their TTLs, to the primaries that
own their slots. The source sends them with MIGRATE, so it must be able to
reach the nodes. To resume an interrupted import, run it again. Each key keeps
its database number. Databases that the cluster lacks are skipped and reported.
Search indexes are copied after the keys.

With --copy the source keeps its keys. Later writes are not copied, so stop
its clients first. A key that is already on the target with the same value and
TTL counts as imported. A different one stops the import, unless you add
--replace. The import fails if a primary evicts imported keys, restarts or fails
over meanwhile. If a primary may evict, the source keeps its keys until all of
them have been found on the target.

MIGRATE shows the target's password to the source. So with the password of a
profile, the keys pass through this tool instead, with DUMP and RESTORE. They
also do if the source refuses MIGRATE, as managed services do, or if only one
side has TLS. Without --from-tls, --tls applies to both.
This tool cannot move a key that is written more often than it can be copied.
It moves all other keys, leaves those on the source, names them, and fails.`,
	example: "clusternode cluster import 10.0.0.4:7000 --from old.example:6379 --copy",
	options: slices.Concat([]string{"from", "copy", "replace", "allow-missing-indexes", "yes", "timeout", "pipeline"}, sourceOptions),
	means:   map[string][2]string{"from": {"HOST:PORT", "standalone server to import from"}},
	run:     runImport,
}

// importResult is what import prints as JSON.
type importResult struct {
	Keys int `json:"keys_imported"`
	Left int `json:"keys_in_other_databases"` // that the cluster lacks
	backup.ImportedIndexes
}

// importer has a server send its keys.
type importer struct {
	mover
	source *topology.Node // not of the cluster
	owners [slots.Count]*topology.Node
	keys   map[*topology.Node][]resp.Value // that wait to be sent together
	copied map[[2]uint64]struct{}          // hashes of keys, as SCAN may name one twice; nil: that does no harm
	seeds  [2]maphash.Seed

	relay   *relay // nil if the source sends the keys itself; its target is not set
	pinning slots.Pinning
	losses  *backup.ImportLosses
}

// scanCount is how many keys of the source are looked at in one step.
const scanCount = 1000

var errImportFromCluster = errors.New("a cluster node, and import needs a standalone server")

func runImport(s *session) (any, error) {
	if s.o.from == "" {
		return nil, topology.Usagef("--from HOST:PORT is required: specify the server to import from")
	}
	source, sizes, err := s.importSource()
	if errors.Is(err, errImportFromCluster) {
		return nil, fmt.Errorf("%w. Sync can copy a cluster%s", err, syncInsteadOfImport(s))
	}
	if err != nil {
		return nil, explainSourceSide(err)
	}
	defer source.Conn.Close()
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	pinning, err := v.Pinning()
	if err != nil {
		return nil, err
	}
	dbs, left := []int{0}, 0
	for _, db := range slices.Sorted(maps.Keys(sizes)) {
		switch has, err := v.HasDatabase(db); {
		case err != nil:
			return nil, err
		case has && db < slots.FirstTenantDB:
			dbs, source.Keys = append(dbs, db), source.Keys+sizes[db]
		default:
			left += sizes[db]
		}
	}
	if left > 0 {
		s.out.problem(fmt.Sprintf("%s will remain on %s, in databases that the cluster lacks (see cluster-databases)", errtext.Count(left, "key"), source.Addr))
	}
	indexes := backup.ImportIndexes{Source: source.Conn, Target: v, Replace: s.o.replace, AllowMissing: s.o.allowMissingIndexes}
	expected, err := indexes.Check()
	if err != nil {
		return nil, err
	}
	for _, index := range expected.LeftOut {
		s.out.sayf("The search index %s will not be copied.", index)
	}
	relayed := s.o.loaded != nil && s.o.loaded.gavePassword || s.o.tls.on != s.o.fromTLS.on
	if source.Keys > 0 {
		if err := checkDump(source.Conn, relayed); err != nil {
			return nil, adviseWithoutDump(s, fmt.Errorf("%w; nothing was changed", err))
		}
	}
	if err := s.confirmFor(v, fmt.Sprintf("Import %s from %s?", errtext.Count(source.Keys, "key"), source.Addr)); err != nil {
		return nil, err
	}
	im := &importer{mover: mover{s: s, v: v, progress: newProgress(s.out, source.Keys)}, source: source, pinning: pinning, keys: map[*topology.Node][]resp.Value{}}
	if im.losses, err = backup.NewImportLosses(&s.Access, v, pinning, s.o.copy); err != nil {
		return nil, err
	}
	defer im.losses.Close()
	deleteLater := im.losses.Copied && !s.o.copy
	if deleteLater {
		s.o.copy = true
		s.out.sayf("The target may evict keys, so they stay on %s until all of them are imported.", source.Addr)
	}
	if relayed {
		im.relay = newRelay(source.Conn, &s.o)
	}
	if s.o.copy && !s.o.replace {
		im.copied, im.seeds = map[[2]uint64]struct{}{}, [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	}
	for _, n := range v.Primaries() {
		for slot := range n.Slots.All() {
			im.owners[slot] = n
		}
	}
	for _, im.db = range dbs {
		clear(im.copied)
		if err = source.InDatabase(im.db, im.all); err != nil {
			break
		}
	}
	im.progress.end()
	if err == nil && im.relay != nil {
		err = im.relay.changingError()
	}
	result := &importResult{Keys: im.progress.done, Left: left}
	if err != nil {
		if result.Keys > 0 && (s.Ctx.Err() == nil || !s.o.copy) { // The next run will not know these keys.
			err = errors.Join(err, im.losses.Finish(s.target(), s.out.warnAlways))
		}
		err = fmt.Errorf("%w\nImported %s before the error. The others are still on %s", err, errtext.Count(result.Keys, "key"), source.Addr)
		return result, adviseWithoutDump(s, err)
	}
	var undeleted error
	if deleteLater {
		if err := im.losses.Finish(s.target(), func(string) {}); err != nil { // The next call warns.
			return result, fmt.Errorf("%w\nAll keys are still on %s", err, source.Addr)
		}
		s.o.copy, im.losses.Copied = false, false
		undeleted = im.deleteImported(dbs, s.o.pipeline)
	}
	if err := errors.Join(undeleted, im.losses.Finish(s.target(), s.out.warnAlways)); err != nil {
		return result, err
	}
	s.out.okf("%s imported.", errtext.Count(result.Keys, "key"))
	result.ImportedIndexes, err = importIndexes(indexes, s.out)
	if left > 0 {
		err = errors.Join(fmt.Errorf("skipped %s outside database 0", errtext.Count(left, "key")), err)
	}
	return result, err
}

// importIndexes follows the keys, which are written faster without indexes.
func importIndexes(indexes backup.ImportIndexes, out *printer) (backup.ImportedIndexes, error) {
	result, err := indexes.Copy()
	if err != nil {
		return result, fmt.Errorf("%w\nTo try the indexes again, repeat the import", err)
	}
	for _, text := range result.Warnings {
		out.warnAlways(text)
	}
	for _, index := range result.LeftOut {
		out.warnAlways("The search index " + index + " is not copied.")
	}
	if result.Count > 0 {
		out.sayf("Search indexes imported: %d. The nodes build them in the background; FT.INFO shows the progress.", result.Count)
	}
	return result, nil
}

// importSource connects to the server that has the keys. sizes has their number in each database besides 0.
func (s *session) importSource() (n *topology.Node, sizes map[int]int, err error) {
	addr, err := topology.ParseTarget(s.o.from)
	if err != nil {
		return nil, nil, err
	}
	who, err := s.o.sourceCredentials()
	if err != nil {
		return nil, nil, err
	}
	c, err := client.Dial(s.Ctx, addr, who)
	if err != nil {
		return nil, nil, err
	}
	n = &topology.Node{Addr: addr, Conn: c}
	info, err := c.Info()
	switch {
	case err != nil:
	case strings.Contains(info, "cluster_enabled:1"):
		err = fmt.Errorf("%s is %w", addr, errImportFromCluster)
	case topology.IsProxyPort(info):
		err = fmt.Errorf("%s is the proxy port of a cluster, and import needs a standalone server: use the sync subcommand to copy from a cluster or from one of its tenants", addr)
	case strings.Contains(info, "role:slave"):
		err = fmt.Errorf("%s is a replica: specify its primary with --from", addr)
	}
	if err == nil {
		info, err = c.KeyspaceInfo("keyspace")
	}
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	c.Endure()
	_, _ = fmt.Sscanf(client.InfoField(info, "db0"), "keys=%d", &n.Keys) // an empty database is not listed
	return n, client.ParseKeyspace(info), nil
}

// scan calls visit with each page of the source's selected database.
func (im *importer) scan(visit func(keys []resp.Value) error) error {
	for cursor := ""; cursor != "0"; {
		if im.s.Ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if cursor == "" {
			cursor = "0"
		}
		v, err := im.source.Conn.Do("SCAN", cursor, "COUNT", strconv.Itoa(scanCount))
		if err != nil {
			return err
		}
		if len(v.Elems) != 2 {
			return fmt.Errorf("%s: unexpected reply to SCAN: %s", im.source.Addr, v)
		}
		cursor = v.Elems[0].Str
		if err := visit(v.Elems[1].Elems); err != nil {
			return err
		}
	}
	return nil
}

func (im *importer) ownerOf(key resp.Value) *topology.Node {
	return im.owners[im.pinning.Of(im.db, []byte(key.Str))]
}

func (im *importer) all() error {
	err := im.scan(func(keys []resp.Value) error {
		if err := im.losses.ReadTTLs(im.source.Conn, keys); err != nil {
			return err
		}
		if err := im.found(keys); err != nil {
			return err
		}
		return im.losses.Poll()
	})
	if err != nil {
		return err
	}
	for to := range im.keys {
		if err := im.send(to); err != nil {
			return err
		}
	}
	return nil
}

// found sorts keys by where they go, and sends those of which there are enough.
func (im *importer) found(keys []resp.Value) error {
	for _, k := range keys {
		if im.copied != nil {
			sum := [2]uint64{maphash.String(im.seeds[0], k.Str), maphash.String(im.seeds[1], k.Str)}
			if _, twice := im.copied[sum]; twice {
				continue
			}
			im.copied[sum] = struct{}{}
		}
		to := im.ownerOf(k)
		im.keys[to] = append(im.keys[to], k)
		if len(im.keys[to]) >= im.s.o.pipeline {
			if err := im.send(to); err != nil {
				return err
			}
		}
	}
	return nil
}

// send has the source send the keys that wait for a node.
func (im *importer) send(to *topology.Node) error {
	keys := im.keys[to]
	im.keys[to] = keys[:0]
	if len(keys) == 0 {
		return nil
	}
	// SCAN repeats keys while the source's table shrinks. One that went with others before is no error, but twice in one MIGRATE it would be.
	slices.SortFunc(keys, func(a, b resp.Value) int { return strings.Compare(a.Str, b.Str) })
	keys = slices.CompactFunc(keys, func(a, b resp.Value) bool { return a.Str == b.Str })
	err := im.deliver(to, keys)
	if err == nil {
		if im.relay != nil {
			keys = slices.DeleteFunc(keys, func(k resp.Value) bool { return im.relay.changing[databaseKey{im.db, k.Str}] })
		}
		im.losses.Record(im.db, keys)
		im.progress.add(len(keys), "to "+to.Addr)
	}
	return err
}

// copyNew copies keys without replacing any. MIGRATE would refuse those that it has copied before a temporary error,
// so a further attempt leaves them out. That is correct only if the target had none of them at first.
func (im *importer) copyNew(to *topology.Node, keys []resp.Value) error {
	names := client.ElementTexts(resp.Value{Elems: keys})
	existing, err := to.ExistingKeys(names)
	if err != nil && !client.IsForbidden(client.ErrorReply(err)) {
		return err
	}
	if err != nil || len(existing) > 0 {
		return im.transfer(to, keys, false)
	}
	sent := false
	return im.source.Conn.Retry(func() error {
		if sent {
			if existing, err = to.ExistingKeys(names); err != nil {
				return err
			}
		}
		sent = true
		missing := slices.DeleteFunc(slices.Clone(keys), func(k resp.Value) bool { return slices.Contains(existing, k.Str) })
		if len(missing) == 0 {
			return nil
		}
		return im.transfer(to, missing, false)
	})
}

// transfer sends keys once. With a relay, the caller must have selected the database on the target.
func (im *importer) transfer(to *topology.Node, keys []resp.Value, replace bool) error {
	if im.relay == nil {
		return im.sendKeys(im.source, to, keys, replace)
	}
	r := *im.relay
	r.target, r.replace = to.Conn, replace
	r.db = im.db
	return r.send(client.ElementTexts(resp.Value{Elems: keys}))
}

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
)

var archiveSubcommand = subcommand{
	name: "archive", args: "URL list|verify|flushes", least: 2, most: 2,
	summary: "List and verify the restore points of a continuous backup",
	description: `Reads the archive at an archive-url, or in a directory. It needs no running
node. With a profile and no URL, it asks the nodes for their archive-url.

list shows each lineage, with the periods that can be restored and their gaps.

verify checks every checksum and the continuity, and replays the latest point
in a temporary node. Only the replay needs the private key. The exit status is
1 if it finds a missing or damaged object or a gap, or if the replay fails.

flushes shows the last restore point before each FLUSHALL and FLUSHDB. The exit
status is 1 if the searched period has a gap.

"archive keygen FILE" writes a private key to a new file, and prints its public
key for archive-encryption-key.`,
	example: "clusternode cluster archive s3://backups/prod list\n" +
		"clusternode cluster archive s3://backups/prod verify --identity archive.key\n" +
		"clusternode cluster archive keygen archive.key",
	options: []string{"lineage", "slots", "tenant", "since", "identity", "rename-command", "max-memory", "s3-endpoint", "s3-region"},
	means:   map[string][2]string{"slots": {"RANGES", "list the periods of only these slots"}},
	run:     runArchive,

	split:       splitArchive,
	fromProfile: locateArchive,
}

// splitArchive takes the URL or the directory of the archive for the address.
func splitArchive(words []string, _ *loadedProfile) (arguments, error) {
	if _, isAction := archiveActions[words[0]]; !isAction {
		return addressAt(words, 0), nil
	}
	if len(words) > 1 {
		return addressAt(words, 1), nil
	}
	return arguments{rest: words}, nil
}

// locateArchive asks the profile's cluster where it archives.
func locateArchive(a *topology.Access, o *options, action []string) ([]string, error) {
	v, err := o.loaded.look(a)
	if err != nil {
		return nil, fmt.Errorf("%w\nTo read the archive without a node, specify its URL", err)
	}
	defer v.Close()
	url, endpoint, region, lineage := v.ArchiveLocation()
	if url == "" {
		return nil, errors.New("no reachable node reports an archive-url: specify the URL of the archive")
	}
	o.s3Endpoint = cmp.Or(o.s3Endpoint, endpoint)
	o.s3Region = cmp.Or(o.s3Region, region)
	if action[0] != "list" {
		o.restore.lineage = cmp.Or(o.restore.lineage, lineage)
	}
	return append([]string{url}, action...), nil
}

// archiveActions has the options of each action, other than those of the store.
var archiveActions = map[string]struct {
	options []string
	run     func(*session, *backup.Archive) (any, error)
}{
	"list":    {[]string{"lineage", "slots", "tenant", "identity"}, listArchive},
	"verify":  {[]string{"lineage", "identity", "rename-command", "max-memory"}, verifyArchive},
	"flushes": {[]string{"lineage", "since", "tenant", "identity", "rename-command"}, listFlushes},
}

func runArchive(s *session) (any, error) {
	if s.args[0] == "keygen" {
		if err := allowOnly(s.used, "keygen", nil); err != nil {
			return nil, err
		}
		return generateKey(s.out, s.args[1])
	}
	action, ok := archiveActions[s.args[1]]
	if !ok {
		return nil, topology.Usagef("specify the URL, and then list, verify or flushes")
	}
	allowed := slices.Concat(action.options, []string{"s3-endpoint", "s3-region"})
	if s.o.loaded.choseAddress() {
		allowed = append(allowed, everySubcommand...)
	}
	if err := allowOnly(s.used, s.args[1], allowed); err != nil {
		return nil, err
	}
	url, err := backup.LocateArchive(s.args[0])
	if err != nil {
		return nil, topology.Usagef("%v", err)
	}
	a, err := s.openArchive(url)
	if err != nil {
		return nil, err
	}
	defer a.Store.Close()
	a.Tenant = s.o.scope.Tenant
	return action.run(s, a)
}

// allowOnly also refuses the options for connections to nodes, which do not apply to a store.
func allowOnly(used []*option, action string, names []string) error {
	for _, p := range used {
		if name := p.names[0]; !slices.Contains(slices.Concat(names, anySubcommand, []string{"quiet", "json", "profile"}), name) {
			return topology.Usagef("archive %s does not take --%s", action, name)
		}
	}
	return nil
}

func listArchive(s *session, a *backup.Archive) (any, error) {
	set, err := s.selectedSlots()
	if err != nil {
		return nil, err
	}
	switch {
	case a.Tenant != "" && set != nil:
		return nil, topology.Usagef("--tenant and --slots are mutually exclusive")
	case a.Tenant == "" && len(a.Identities) > 0:
		return nil, topology.Usagef("archive list does not take --identity without --tenant")
	}
	listing, err := a.List(s.Ctx, set)
	if err != nil {
		return nil, err
	}
	printLineages(s.out, listing.Lineages)
	for _, p := range listing.Problems {
		s.out.warning(p)
	}
	return listing, nil
}

func printLineages(out *printer, lineages []backup.ListedLineage) {
	for _, l := range lineages {
		kind := "cluster"
		if l.Standalone {
			kind = "standalone server"
		}
		if l.Abandoned {
			kind += ", abandoned"
		}
		out.sayf("Lineage %s (%s, %s)", l.ID, kind, units.FormatSize(l.Bytes))
		if len(l.Periods) == 0 {
			out.verbatim("  There is no time at which all of the slots can be restored.")
		}
		for i, p := range l.Periods {
			out.verbatim("  restorable  " + p.From + " to " + p.To)
			if i < len(l.Gaps) {
				out.verbatim("  gap         " + l.Gaps[i].From + " to " + l.Gaps[i].To)
			}
		}
	}
}

func verifyArchive(s *session, a *backup.Archive) (any, error) {
	v, err := a.Verify(&s.Access, replay.Loader{}, s.o.restore.maxMemory)
	if err != nil {
		return nil, err
	}
	printLineages(s.out, v.Lineages)
	for _, r := range v.Replays {
		s.out.okf("The latest point of lineage %s has %s.", r.Lineage, errtext.Count(r.Keys, "key"))
	}
	for _, p := range v.Problems {
		s.out.problem(p)
	}
	if len(v.Problems) > 0 {
		return v, fmt.Errorf("the archive has %s", errtext.Count(len(v.Problems), "problem"))
	}
	s.out.okf("Verified %s. The archive has no gaps.", errtext.Count(v.Objects, "object"))
	return v, nil
}

func listFlushes(s *session, a *backup.Archive) (any, error) {
	since := cmp.Or(s.o.restore.since, time.Now().Add(-time.Hour))
	flushes, err := a.Flushes(s.Ctx, s.o.restore.since)
	if err != nil && len(flushes) == 0 {
		return nil, err
	}
	if len(flushes) == 0 {
		s.out.sayf("The archive has no FLUSHALL or FLUSHDB since %s. One of the last few seconds may not be uploaded yet. "+
			"To search further back, use --since.", since.UTC().Format(time.RFC3339))
	} else {
		const row = "%-24s  %-8s  %-16s  %-16s  %s"
		heading := ""
		if slices.ContainsFunc(flushes, func(f backup.Flush) bool { return f.Tenant != "" }) {
			heading = "TENANT"
		}
		s.out.verbatim(strings.TrimSpace(fmt.Sprintf(row, "LAST POINT BEFORE", "COMMAND", "LINEAGE", "SHARD", heading)))
		for _, f := range flushes {
			s.out.verbatim(strings.TrimSpace(fmt.Sprintf(row, f.Before, f.Command, f.Lineage, f.Shard, f.Tenant)))
		}
	}
	return map[string]any{"flushes": flushes}, err
}

func generateKey(out *printer, name string) (any, error) {
	public, err := backup.GenerateKey(name)
	if err != nil {
		return nil, err
	}
	out.verbatim(public)
	return map[string]string{"public_key": public}, nil
}

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var backupSubcommand = subcommand{
	name: "backup", args: "HOST:PORT", least: 1, most: 1,
	summary: "Back up a cluster to a directory or to S3",
	description: `Writes an RDB file of each shard, or of a standalone server, while clients are
served. It reads from an up-to-date replica if there is one. backup.json lists
the files and is written last, so a backup that has it is complete.

Each file is a point-in-time snapshot, but the shards are not captured at the
same instant. Slots that migrate meanwhile come from a further snapshot. Use
restore to load the backup into a cluster of any size.

A URL is s3://bucket/prefix or file:///directory, and must have no objects yet.
Credentials come from the standard AWS variables, a profile or a role.

Shared settings, users and function libraries go to shared.state. That file has
password hashes, so only its owner can read it.

A backup includes all tenants. --tenant exports one as dump.rdb, with the
databases 0 to 15, which Redis can load. That needs space in TMPDIR.`,
	example: "clusternode cluster backup 127.0.0.1:7000 --to /backups/monday\n" +
		"clusternode cluster backup 127.0.0.1:7000 --to s3://backups/monday",
	options: []string{"to", "tenant", "no-shared", "s3-endpoint", "s3-region"},
	means:   map[string][2]string{"to": {"DIR", "backup directory, created if missing, or URL"}, "tenant": {"NAME", "export only this tenant"}},
	run:     runBackup,
}

func runBackup(s *session) (any, error) {
	if s.o.to == "" {
		return nil, topology.Usagef("--to DIR is required: specify the backup directory or a URL")
	}
	o := backup.Options{To: s.o.to, NoShared: s.o.noShared, Tenant: s.o.scope.Tenant, Progress: s.startProgress}
	if backup.IsURL(o.To) {
		var err error
		if o.Store, err = backup.OpenStore(o.To, s.o.s3Endpoint, s.o.s3Region, s.out.waiting); err != nil {
			return nil, topology.Usagef("%v", err)
		}
		defer o.Store.Close()
	} else if s.given("s3-endpoint") || s.given("s3-region") {
		return nil, topology.Usagef("--s3-endpoint and --s3-region apply only to an s3:// URL")
	}
	v, standalone, err := s.lookForBackup()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	o.Standalone = standalone
	index, err := backup.Write(&s.Access, v, o)
	if errors.Is(err, backup.ErrNoPSYNC) {
		return nil, adviseWithoutPSYNC(err, &s.o, s.target())
	}
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, f := range index.Files {
		rows = append(rows, []string{f.Name, cmp.Or(v.LabelOf(f.Source), "-"), fmt.Sprint(f.Keys), fmt.Sprint(f.Bytes)})
	}
	s.out.table("FILE SOURCE KEYS BYTES", rows)
	if len(index.Tenants) > 0 && !index.Export {
		s.out.sayf("The backup has %s.", errtext.Count(len(index.Tenants), "tenant"))
	}
	if f := index.Shared; f != nil && f.Settings+f.Users+f.Libraries > 0 {
		s.out.sayf("%s has the shared state: %s.", index.Shared.Name, index.Shared.Contents())
	}
	s.out.okf("Backed up %s to %s.", errtext.Count(index.Keys, "key"), s.o.to)
	return index, nil
}

// lookForBackup is lookServed, but also accepts a standalone server, and a cluster whose slots keep migrating. The
// nodes of such a cluster may never agree, because they are not asked at the same instant.
func (s *session) lookForBackup() (v *topology.View, standalone bool, err error) {
	const limit = 10 * time.Second
	v, err = s.Look(s.target())
	reply := client.ErrorReply(err)
	if strings.Contains(reply, "cluster support disabled") || client.IsForbidden(reply) { // A managed service may withhold CLUSTER.
		return s.LookSide(s.target(), s.Who)
	} else if err != nil {
		return nil, false, err
	}
	ofSlots := func(p topology.Problem) bool { return topology.OfSlots(p.Kind) }
	layout, deadline := backup.Layout(v), time.Now().Add(limit)
	for layout != "" && len(v.LostPrimaries()) == 0 && slices.ContainsFunc(v.Problems(), ofSlots) && time.Now().Before(deadline) {
		if backup.Layout(v) != layout {
			return v, false, nil
		}
		v.Close()
		time.Sleep(topology.PollEvery)
		if v, err = s.Look(s.target()); err != nil {
			return nil, false, err
		}
	}
	if err := s.served(v); err != nil {
		v.Close()
		return nil, false, err
	}
	return v, false, nil
}

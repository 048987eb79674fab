package cli

import (
	"fmt"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/errtext"
)

var backupSubcommand = subcommand{
	name: "backup", args: "HOST:PORT", least: 1, most: 1,
	summary: "Back up a cluster to a directory",
	description: `Writes one RDB file per shard to a directory while clients are served. It
reads from an up-to-date replica if there is one. backup.json lists the files
and is written last, so a directory that has it holds a complete backup.

Each file is a point-in-time snapshot, but the shards are not captured at the
same instant. The backup fails if slots migrate while it runs. Use restore to
load it into a cluster of any size.

Shared settings, users and function libraries go to shared.state. That file has
password hashes, so only its owner can read it.`,
	example: "clusternode cluster backup 127.0.0.1:7000 --to /backups/monday",
	options: []string{"to", "no-shared"},
	means:   map[string][2]string{"to": {"DIR", "backup directory, created if missing"}},
	run:     runBackup,
}

func runBackup(s *session) (any, error) {
	if s.o.to == "" {
		return nil, topology.Usagef("--to DIR is required: specify the backup directory")
	}
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	index, err := backup.Write(&s.Access, v, backup.Options{Dir: s.o.to, NoShared: s.o.noShared, NewView: s.lookServed, Progress: s.startProgress})
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, f := range index.Files {
		rows = append(rows, []string{f.Name, v.LabelOf(f.Source), fmt.Sprint(f.Keys), fmt.Sprint(f.Bytes)})
	}
	s.out.table("FILE SOURCE KEYS BYTES", rows)
	if index.Shared != nil {
		s.out.sayf("%s has the shared state: %s.", index.Shared.Name, index.Shared.Contents())
	}
	s.out.okf("Backed up %s to %s.", errtext.Count(index.Keys, "key"), s.o.to)
	return index, nil
}

package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/keyimport"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var importSubcommand = subcommand{
	name: "import", args: "HOST:PORT", least: 1, most: 1,
	summary: "Import the keys of a standalone server",
	description: `Copies the keys of a standalone server, with their TTLs, to the primaries that
own their slots. The source sends them with MIGRATE, so it must be able to
reach the nodes. To resume an interrupted import, run it again. Each key keeps
its database number. Databases that the cluster lacks are skipped and reported.
Function libraries are copied before the keys, and search indexes after them.

Later writes are not copied, so stop the source's clients first. A key that is
already on the target with the same value and TTL counts as imported. A
different one stops the import, unless you add --replace. The import fails if a
primary evicts imported keys, restarts or fails over meanwhile.

With --move, the primaries then run BGREWRITEAOF, or BGSAVE without an AOF. When
they have saved the keys and their replicas have them, the source deletes each
key that is still the same on both sides.

MIGRATE would show the target's password to the source. So with a password, the
keys pass through this tool instead, with DUMP and RESTORE. They also do if the
source refuses MIGRATE, as managed services do, or if only one side has TLS.
Without --from-tls, --tls applies to both.`,
	example: "clusternode cluster import 10.0.0.4:7000 --from old.example:6379",
	options: slices.Concat([]string{"from", "copy", "move", "replace",
		"no-functions", "allow-missing-indexes", "yes", "timeout", "pipeline"}, sourceOptions),
	means: map[string][2]string{"from": {"HOST:PORT", "standalone server to import from"}},
	run:   runImport,
}

func runImport(s *session) (any, error) {
	if s.o.from == "" {
		return nil, topology.Usagef("--from HOST:PORT is required: specify the server to import from")
	}
	if s.o.move && s.o.has("copy") {
		return nil, topology.Usagef("--copy and --move are mutually exclusive")
	}
	source, err := s.openImportSource()
	if errors.Is(err, keyimport.ErrClusterSource) {
		return nil, fmt.Errorf("%w. Sync can copy a cluster%s", err, syncInsteadOfImport(s))
	}
	if err != nil {
		return nil, explainSourceSide(err)
	}
	defer source.Close()
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	im, err := s.planImport(source, v)
	if err != nil {
		return nil, adviseWithoutDump(s, err)
	}
	question := fmt.Sprintf("Import %s from %s?", errtext.Count(im.Keys, "key"), source.Addr())
	if s.o.move {
		question = strings.TrimSuffix(question, "?") + ", and delete them there?"
	}
	if err := s.confirmFor(v, question); err != nil {
		return nil, err
	}
	libraries, err := im.CopyFunctions()
	if err != nil {
		return nil, err
	}
	if libraries > 0 {
		s.out.sayf("Function libraries imported: %d.", libraries)
	}
	result, err := im.Run()
	if result == nil { // A nil pointer in the interface would make --json print null instead of the error.
		return nil, err
	}
	result.Libraries = libraries
	if err != nil {
		return result, adviseWithoutDump(s, err)
	}
	s.out.okf("%s imported.", errtext.Count(result.Keys, "key"))
	result.ImportedIndexes, err = importIndexes(im, s.out)
	if result.Skipped > 0 {
		skipped := errtext.Count(result.Skipped, "key") + " outside database 0, in databases that the cluster lacks"
		err = errors.Join(fmt.Errorf("skipped %s", skipped), err)
	}
	return result, err
}

// openImportSource connects to the server that --from names.
func (s *session) openImportSource() (*keyimport.Source, error) {
	addr, err := topology.ParseTarget(s.o.from)
	if err != nil {
		return nil, err
	}
	who, err := s.o.sourceCredentials()
	if err != nil {
		return nil, err
	}
	return keyimport.OpenSource(s.Ctx, addr, who)
}

// planImport checks both sides, and prints what will not be imported.
func (s *session) planImport(source *keyimport.Source, v *topology.View) (*keyimport.Import, error) {
	hasPassword := s.Who.Password != "" // MIGRATE would show it to the source
	onlyOneSideHasTLS := s.o.tls.on != s.o.fromTLS.on
	im, err := keyimport.Plan(&s.Access, source, v, keyimport.Options{
		Target: s.target(), Move: s.o.move, Replace: s.o.replace, AllowMissingIndexes: s.o.allowMissingIndexes,
		NoFunctions: s.o.noFunctions,
		Relay:       hasPassword || onlyOneSideHasTLS, Pipeline: s.o.pipeline, Timeout: s.o.timeout,
		Progress: s.startProgress, Note: s.out.sayf, Warn: s.out.warnAlways,
	})
	if err != nil {
		return nil, err
	}
	if im.Skipped > 0 {
		s.out.problem(fmt.Sprintf("%s will remain on %s, in databases that the cluster lacks (see cluster-databases)",
			errtext.Count(im.Skipped, "key"), source.Addr()))
	}
	leftOut, err := im.CheckIndexes()
	if err != nil {
		return nil, err
	}
	for _, index := range leftOut {
		s.out.sayf("The search index %s will not be copied.", index)
	}
	if err := im.CheckSource(); err != nil {
		return nil, err
	}
	return im, im.CheckFunctions()
}

// importIndexes copies the search indexes, and prints the outcome.
func importIndexes(im *keyimport.Import, out *printer) (backup.ImportedIndexes, error) {
	result, err := im.CopyIndexes()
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

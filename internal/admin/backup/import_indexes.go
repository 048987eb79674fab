package backup

import (
	"errors"
	"fmt"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// ImportIndexes copies the search indexes of a standalone server into the same databases of a cluster.
type ImportIndexes struct {
	Source  *client.Conn
	Target  *topology.View
	Replace bool
	// AllowMissing makes it no error that an index cannot be copied.
	AllowMissing bool
}

// ImportedIndexes is the result of ImportIndexes.
type ImportedIndexes struct {
	Count    int      `json:"indexes_imported,omitempty"`
	LeftOut  []string `json:"indexes_left_out,omitempty"`
	Warnings []string `json:"-"`
}

// Check finds the indexes that are known to be left out, and changes nothing.
func (im ImportIndexes) Check() (ImportedIndexes, error) {
	result, err := im.run(true)
	if err != nil {
		err = fmt.Errorf("%w; nothing was changed%s", err, indexes.AdviseTarget(anyPrimary(im.Target).Conn, im.Target.Flags))
	}
	return result, err
}

// Copy reads the indexes again, and creates them.
func (im ImportIndexes) Copy() (ImportedIndexes, error) { return im.run(false) }

func (im ImportIndexes) run(dryRun bool) (result ImportedIndexes, err error) {
	found, _, err := indexes.ReadOrSkip(im.Source)
	if err != nil {
		return result, err
	}
	var lacking []int
	for _, db := range found.Set.Databases() {
		has, err := im.Target.HasDatabase(db)
		if err != nil {
			return result, err
		}
		if !has || db >= slots.FirstTenantDB {
			lacking = append(lacking, db)
		}
	}
	result.LeftOut = found.Missing(func(db int) (int, bool) { return db, true })
	for _, x := range found.Set.All() {
		if slices.Contains(lacking, x.DB) {
			result.LeftOut = append(result.LeftOut, fmt.Sprintf("%s (the cluster lacks this database)", indexes.Label(x)))
		}
	}
	wanted := found.Set.Without(func(db int) bool { return slices.Contains(lacking, db) })
	refused, err := indexes.Copy{Wanted: wanted, Origin: found.Origin, Replace: im.Replace, DryRun: dryRun}.To(anyPrimary(im.Target).Conn)
	if err == nil {
		result.Count = len(wanted.All()) - indexes.CountIndexes(refused)
	}
	result.LeftOut = append(result.LeftOut, refused...)
	result.Warnings = found.Caveats()
	if !im.AllowMissing {
		err = errors.Join(err, indexes.MissingError(result.LeftOut))
	}
	return result, err
}

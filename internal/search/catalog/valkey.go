package catalog

import (
	"fmt"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/valkey"
)

// Skipped is an index of another server that a Set lacks.
type Skipped struct {
	DB     int
	Name   string // empty if the name and the database are unknown
	Reason string
}

// Skip describes an index that an error has kept out of a Set.
func Skip(db int, name string, err error) Skipped {
	return Skipped{db, name, strings.TrimPrefix(err.Error(), "ERR ")}
}

// String follows the words "search index" in a message.
func (s Skipped) String() string {
	switch {
	case s.Name == "":
		return fmt.Sprintf("of unknown name (%s)", s.Reason)
	case s.DB != 0:
		return fmt.Sprintf("%.100q of database %d (%s)", s.Name, s.DB, s.Reason)
	}
	return fmt.Sprintf("%.100q (%s)", s.Name, s.Reason)
}

// ReadValkey returns the indexes in the AUX record of valkey-search, and those that cannot be created.
func ReadValkey(record valkey.Record) (set *Set, skipped []Skipped) {
	for _, x := range record.Indexes() {
		next, err := set.withValkey(x)
		if err != nil {
			skipped = append(skipped, Skip(x.DB, x.Name, err))
			continue
		}
		set = next
	}
	return set, skipped
}

func (s *Set) withValkey(x valkey.Index) (*Set, error) {
	p, err := planValkey(x)
	if err == nil {
		err = s.CheckLimits(x.DB, p.Changes)
	}
	if err != nil {
		return nil, err
	}
	return s.With(p.Changes...)
}

// planValkey creates or replaces an index.
func planValkey(x valkey.Index) (Plan, error) {
	if x.Err != nil {
		return Plan{}, x.Err
	}
	d, unsupported, err := schema.ParseValkey(x.Name, x.Args)
	if err != nil {
		return Plan{}, err
	}
	return Edit{DB: x.DB}.defining(d, unsupported), nil
}

// internalUpdate plans FT.INTERNAL_UPDATE, whose arguments name the database.
func (e Edit) internalUpdate(s *Set) (Plan, error) {
	if !e.Foreign {
		return Plan{}, errtext.Wording("ERR FT.INTERNAL_UPDATE is accepted only from a Valkey primary or its AOF: use FT.CREATE or FT.DROPINDEX")
	}
	x, drops := valkey.DecodeUpdate(e.Args[0], e.Args[1])
	if drops {
		return Edit{DB: x.DB, Name: "ft._dropindexifx", Args: []string{x.Name}}.Plan(s)
	}
	return planValkey(x)
}

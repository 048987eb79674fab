package acl

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// This file has Valkey's rules for databases: alldbs, resetdbs and db=.

// databaseUse says which databases a command uses.
type databaseUse uint8

const (
	usesNone databaseUse = iota
	usesSelected
	usesAll
	usesArguments  // SELECT and SWAPDB
	usesMoveTarget // and the selected one
	usesCopyTarget // and the selected one
)

func databaseUseOf(spec *core.Spec) databaseUse {
	switch spec.FullName() {
	case "select", "swapdb":
		return usesArguments
	case "move":
		return usesMoveTarget
	case "copy":
		return usesCopyTarget
	case "flushall", "ft._dump", "trimslots", "cluster|flushslot", "cluster|migrateslots", "cluster|cancelslotmigrations", "cluster|migration":
		return usesAll
	case "cluster|getkeysinslot", "cluster|countkeysinslot":
		return usesSelected
	}
	hasKeys := (len(spec.Keys) > 0 || spec.FindKeys != nil) && !spec.Is(core.PubSub)
	usesIndex := spec.OnlyCats && spec.Is(core.ReadOnly|core.Write)
	if hasKeys || usesIndex || spec.AllCategories()&(core.CatKeyspace|core.CatRead|core.CatWrite) != 0 {
		return usesSelected
	}
	return usesNone
}

// setDatabases applies db=list, which replaces the earlier list.
func (s *Selector) setDatabases(list string) Error {
	var databases []int
	for word := range strings.SplitSeq(list, ",") {
		db, err := strconv.ParseInt(word, 10, 32)
		if errors.Is(err, strconv.ErrSyntax) {
			return errSyntax
		} else if err != nil || db < 0 {
			return errDatabaseRange
		}
		databases = append(databases, int(db))
	}
	slices.Sort(databases)
	s.limitsDatabases, s.databases = true, slices.Compact(databases)
	return ""
}

// Databases returns the database rule, as ACL GETUSER shows it.
func (s *Selector) Databases() string {
	switch {
	case !s.limitsDatabases:
		return "alldbs"
	case len(s.databases) == 0:
		return ""
	}
	words := make([]string, len(s.databases))
	for i, db := range s.databases {
		words[i] = strconv.Itoa(db)
	}
	return "db=" + strings.Join(words, ",")
}

// LimitsDatabases reports whether the user has a rule that Redis and release 0.3.0 lack.
func (u *User) LimitsDatabases() bool {
	return slices.ContainsFunc(u.selectors, func(s *Selector) bool { return s.limitsDatabases })
}

// allowsDatabase checks one database. alldbs includes those of tenants only for an administrator.
func (s *Selector) allowsDatabase(db int) bool {
	if s.limitsDatabases {
		_, listed := slices.BinarySearch(s.databases, db)
		return listed
	}
	return db < slots.FirstTenantDB || slices.ContainsFunc(s.catalog.tenantAdministration, func(id int) bool { return s.allowed[id] })
}

// checkDatabases checks the databases of a call by a client that has selected db.
func (s *Selector) checkDatabases(spec *core.Spec, args [][]byte, db int) Verdict {
	use := s.catalog.databaseUse[spec.ID()]
	if use == usesNone {
		return Verdict{}
	}
	for i := 1; i < len(args) && use >= usesArguments; i++ {
		named := use == usesArguments || use == usesMoveTarget && i == 2 || use == usesCopyTarget && i > 3 && bytes.EqualFold(args[i-1], []byte("db"))
		if n, ok := resp.ParseInt(args[i]); named && ok && s.catalog.hasDatabase(n) && !s.allowsDatabase(int(n)) {
			return Verdict{DeniedDatabase, i}
		}
	}
	if use == usesAll && s.limitsDatabases || use != usesArguments && !s.allowsDatabase(db) {
		return Verdict{Reason: DeniedDatabase}
	}
	return Verdict{}
}

// hasDatabase reports whether a database can exist. For any other, the command itself reports the error.
func (c *Catalog) hasDatabase(n int64) bool {
	return n >= 0 && n < c.databases || slots.TenantOf(int(n)) != 0
}

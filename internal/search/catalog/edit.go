package catalog

import (
	"slices"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/search/schema"
	"clusternode/internal/sharedstate"
	"clusternode/resp"
)

// These replies have no error code, because clients compare them with those of Redis.
const (
	ErrIndexExists = errtext.Wording("Index already exists")
	errNoDrop      = errtext.Wording("Unknown Index name")
	errAliasExists = errtext.Wording("Alias already exists")
	errNoAlias     = errtext.Wording("Alias does not exist")
)

// NoSuchIndex returns the reply for a missing index. Clients look for either half of it.
func NoSuchIndex(name string) error {
	return errtext.Phrase("Unknown index name %.100q: no such index", name)
}

// Edit is a command that changes definitions.
type Edit struct {
	DB   int
	Name string   // in lower case
	Args []string // after the name
	// Foreign means that Redis or Valkey has executed the command. See schema.ParseForeign.
	Foreign bool
}

// Plan is what an Edit does to a Set.
type Plan struct {
	Changes []sharedstate.Change
	// Touched are the definitions that the command concerns. The user needs access to their keys.
	Touched []*schema.Definition
	// Defined is the new or altered definition, or nil.
	Defined *schema.Definition
	// Emptied is the index whose documents must be deleted, or nil.
	Emptied *Index
	// Unsupported describes an option of a Foreign command that was left out, or is nil.
	Unsupported error
	// Words counts those that are added to a dictionary, or deleted from it.
	Words int
}

// Plan computes the changes. Its errors are complete replies.
func (e Edit) Plan(s *Set) (Plan, error) {
	plan, minArgs := planner(e.Name)
	if plan == nil || len(e.Args) < minArgs {
		return Plan{}, errtext.Wording(resp.WrongArity(e.Name))
	}
	p, err := plan(e, s)
	// Redis replicates commands under names with an underscore. Those succeed if there is nothing to do.
	nothingToDo := err == ErrIndexExists || err == errNoDrop || err == errAliasExists || err == errNoAlias
	switch {
	case nothingToDo && strings.HasPrefix(e.Name, "ft._"):
		return Plan{}, nil
	case err != nil:
		return Plan{}, err
	case p.Unsupported != nil && !e.Foreign:
		return Plan{}, p.Unsupported
	}
	return p, nil
}

// IsEdit reports whether a command, in lower case, changes definitions.
func IsEdit(name string) bool {
	plan, _ := planner(name)
	return plan != nil
}

func planner(name string) (plan func(Edit, *Set) (Plan, error), minArgs int) {
	switch name {
	case "ft.create", "ft._createifnx":
		return Edit.create, 1
	case "ft.internal_update":
		return Edit.internalUpdate, 2
	case "ft.alter", "ft._alterifnx":
		return Edit.alter, 2
	case "ft.dropindex", "ft._dropindexifx", "ft.drop", "ft._dropifx":
		return Edit.drop, 1
	case "ft.aliasadd", "ft._aliasaddifnx", "ft.aliasupdate":
		return Edit.setAlias, 2
	case "ft.aliasdel", "ft._aliasdelifx":
		return Edit.deleteAlias, 1
	case "ft.synupdate":
		return Edit.addSynonyms, 3
	case "ft.dictadd":
		return Edit.addWords, 2
	case "ft.dictdel":
		return Edit.deleteWords, 2
	}
	return nil, 0
}

func planFor(d *schema.Definition, changes ...sharedstate.Change) Plan {
	return Plan{Changes: changes, Touched: []*schema.Definition{d}}
}

func (e Edit) defining(d *schema.Definition, unsupported error) Plan {
	p := planFor(d, define(e.DB, d))
	p.Defined = d
	p.Unsupported = unsupported
	return p
}

// stores also finds an index that this release cannot use.
func (s *Set) stores(db int, name string) bool {
	_, ok := s.content().state.Get(sharedstate.Search, indexKey(db, name).encode())
	return ok
}

func (e Edit) create(s *Set) (Plan, error) {
	if s.stores(e.DB, e.Args[0]) {
		return Plan{}, ErrIndexExists
	}
	parse := schema.ParseForeign
	if e.Foreign && e.Name == "ft.create" { // Redis replicates FT._CREATEIFNX instead.
		parse = schema.ParseValkey
	}
	d, unsupported, err := parse(e.Args[0], e.Args[1:])
	if err != nil {
		return Plan{}, err
	}
	p := e.defining(d, unsupported)
	if hidden := s.Aliased(e.DB, d.Name); hidden != nil {
		p.Touched = append(p.Touched, hidden.Definition)
	}
	return p, nil
}

func (e Edit) alter(s *Set) (Plan, error) {
	x := s.Resolve(e.DB, e.Args[0])
	if x == nil {
		return Plan{}, NoSuchIndex(e.Args[0])
	}
	var unsupported error
	args := e.Args[1:]
	if strings.EqualFold(args[0], "SKIPINITIALSCAN") {
		unsupported = schema.ErrSkipInitialScan
		args = args[1:]
	}
	if len(args) < 3 || !strings.EqualFold(args[0], "SCHEMA") || !strings.EqualFold(args[1], "ADD") {
		return Plan{}, errtext.Wording("ERR FT.ALTER needs SCHEMA ADD and a field after the name of the index")
	}
	if e.Name == "ft._alterifnx" && hasFields(x.Definition, args[2:]) {
		return Plan{}, nil
	}
	d, err := x.WithFields(args[2:])
	if err != nil {
		return Plan{}, err
	}
	return e.defining(d, unsupported), nil
}

// hasFields reports whether d has all the fields that args declare.
func hasFields(d *schema.Definition, args []string) bool {
	added, err := (&schema.Definition{On: d.On}).WithFields(args)
	return err == nil && !slices.ContainsFunc(added.Fields, func(f schema.Field) bool { return d.FieldIndex(f.Name) < 0 })
}

// DeletesDocuments reports whether the command drops an index together with its keys.
func (e Edit) DeletesDocuments() bool {
	deletes, err := e.dropOption()
	return deletes && err == nil
}

func (e Edit) dropOption() (deletes bool, err error) {
	legacy := e.Name == "ft.drop" || e.Name == "ft._dropifx"
	current := e.Name == "ft.dropindex" || e.Name == "ft._dropindexifx"
	switch option := strings.ToUpper(strings.Join(e.Args[min(len(e.Args), 1):], " ")); {
	case option == "": // old versions of redis-py send an empty argument
		return legacy, nil
	case option == "DD" && current:
		return true, nil
	case option == "KEEPDOCS" && legacy, option == "_FORCEKEEPDOCS", e.Foreign && strings.HasSuffix(option, "KEEPDOCS"):
		return false, nil
	case len(e.Args) > 2:
		return false, errtext.Wording(resp.WrongArity(e.Name))
	}
	return false, errtext.Phrase("ERR Unknown argument `%.100s`", e.Args[1])
}

func (e Edit) drop(s *Set) (Plan, error) {
	deletes, err := e.dropOption()
	if err != nil {
		return Plan{}, err
	}
	name := e.Args[0]
	x := s.Resolve(e.DB, name)
	if unusable := s.Get(e.DB, name) == nil && s.stores(e.DB, name); unusable && !deletes {
		x = &Index{DB: e.DB, Definition: &schema.Definition{Name: name, Prefixes: []string{""}}}
	} else if unusable || x == nil {
		return Plan{}, errNoDrop
	}
	p := planFor(x.Definition)
	for k := range s.entries() {
		target := k.name
		if k.kind == aliasEntry {
			target = s.aliases[k.ref]
		}
		if k.db == e.DB && target == x.Name && k.kind != dictionaryEntry {
			p.Changes = append(p.Changes, k.delete())
		}
	}
	if deletes {
		p.Emptied = x
	}
	return p, nil
}

func (e Edit) setAlias(s *Set) (Plan, error) {
	alias, x := e.Args[0], s.Get(e.DB, e.Args[1])
	if x == nil {
		return Plan{}, NoSuchIndex(e.Args[1])
	}
	p := planFor(x.Definition, aliasKey(e.DB, alias).set(x.Name))
	if old := s.Aliased(e.DB, alias); old != nil {
		if e.Name != "ft.aliasupdate" {
			return Plan{}, errAliasExists
		}
		p.Touched = append(p.Touched, old.Definition)
	}
	return p, schema.CheckName("an alias", alias)
}

func (e Edit) deleteAlias(s *Set) (Plan, error) {
	x := s.Aliased(e.DB, e.Args[0])
	if x == nil {
		return Plan{}, errNoAlias
	}
	return planFor(x.Definition, aliasKey(e.DB, e.Args[0]).delete()), nil
}

// maxGroupTerms bounds how far one term of a query expands for each of its groups.
const maxGroupTerms = 10_000

func (e Edit) addSynonyms(s *Set) (Plan, error) {
	x := s.Resolve(e.DB, e.Args[0])
	if x == nil {
		return Plan{}, NoSuchIndex(e.Args[0])
	}
	id, added := e.Args[1], e.Args[2:]
	if strings.EqualFold(added[0], "SKIPINITIALSCAN") { // queries expand synonyms, so there is never a scan
		added = added[1:]
	}
	k := key{ref{e.DB, x.Name}, synonymsEntry, id}
	stored, _ := s.state.Get(sharedstate.Search, k.encode())
	terms := decodeValue(stored)
	for _, term := range added {
		terms = append(terms, strings.ToLower(term))
	}
	slices.Sort(terms)
	terms = slices.Compact(terms)
	if len(terms) == 0 || len(terms) > maxGroupTerms {
		return Plan{}, errtext.Phrase("ERR A synonym group must have from 1 to %d terms", maxGroupTerms)
	}
	return planFor(x.Definition, k.set(terms...)), schema.CheckName("a synonym group", id)
}

// Commands returns the commands that create an index of the set, with its synonyms and aliases.
func (s *Set) Commands(x *Index) [][]string {
	commands := [][]string{append([]string{"FT.CREATE", x.Name}, x.Arguments()...)}
	for _, g := range x.groups {
		terms := decodeValue(g.stored)
		if strings.EqualFold(terms[0], "SKIPINITIALSCAN") { // it would be taken for the option
			terms = slices.Insert(terms, 0, "SKIPINITIALSCAN")
		}
		commands = append(commands, append([]string{"FT.SYNUPDATE", x.Name, g.id}, terms...))
	}
	for _, alias := range s.Aliases(x) {
		commands = append(commands, []string{"FT.ALIASUPDATE", alias, x.Name})
	}
	return commands
}

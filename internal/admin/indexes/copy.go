package indexes

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

// Copy gives a target some indexes and dictionaries, and leaves its others alone. It never deletes a key.
type Copy struct {
	// Wanted has the target's database numbers.
	Wanted *catalog.Set
	// Previous is Wanted of an earlier copy, or nil. What only that has is removed.
	Previous *catalog.Set
	// Replace allows an index with another definition to be created again, and an alias to be moved.
	Replace bool
	// Origin is that of Wanted.
	Origin Origin
	// DryRun makes To create nothing. It excludes Previous.
	DryRun bool

	expectedRefusal string // of every change, in a dry run
}

// NoSearch is the reason for everything that a target without the FT commands lacks.
const NoSearch = "the target does not support search"

// Label names an index in a message.
func Label(x *catalog.Index) string { return label(x.DB, x.Name) }

func label(db int, name string) string {
	if shown := slots.ShownDB(db); shown != 0 {
		return fmt.Sprintf("%.100q of database %d", name, shown)
	}
	return fmt.Sprintf("%.100q", name)
}

// SameSchema compares two definitions without their synonyms, and without what the origin does not report.
func SameSchema(a, b *catalog.Index, origin Origin) bool {
	// Not by Layout: an earlier release may have stored the same definition with other words.
	return slices.Equal(reported(*a.Definition, origin), reported(*b.Definition, origin))
}

func reported(d schema.Definition, origin Origin) []string {
	if origin == FromClusternode {
		return d.Arguments()
	}
	d.StopWords = slices.Compact(slices.Sorted(slices.Values(d.StopWords)))
	d.Fields = slices.Clone(d.Fields)
	for i := range d.Fields {
		f := &d.Fields[i]
		if origin == FromValkey {
			f.Sortable = false
			f.Unnormalized = false
		} else {
			f.Vector.EFRuntime = 0
			f.Vector.Epsilon = 0
			f.Phonetic = ""
		}
	}
	if origin == FromValkey {
		slices.SortFunc(d.Fields, func(a, b schema.Field) int { return strings.Compare(a.Name, b.Name) })
	}
	return d.Arguments()
}

// Conflict says what the target has in the place of a wanted index, or returns "".
func (c Copy) Conflict(target Found, x *catalog.Index) string {
	if old := target.Set.Get(x.DB, x.Name); old != nil && !SameSchema(old, x, max(c.Origin, target.Origin)) {
		return "the target has another definition with this name"
	}
	for _, alias := range c.Wanted.Aliases(x) {
		if old := target.Set.Aliased(x.DB, alias); old != nil && old.Name != x.Name {
			return fmt.Sprintf("its alias %.100q belongs to another index of the target", alias)
		}
	}
	return ""
}

// To runs the copy through a primary. leftOut describes each index and dictionary that the target has refused.
// It can be repeated after an error.
func (c Copy) To(conn *client.Conn) (leftOut []string, err error) {
	if c.Wanted == nil && c.Previous == nil {
		return nil, nil
	}
	target, err := Read(conn)
	if err != nil {
		return nil, err
	}
	if c.DryRun && target.HasSearch {
		lacking, err := readPrerequisites(conn)
		if err != nil {
			return nil, err
		}
		c.expectedRefusal = lacking.refusal()
	}
	for _, x := range c.Previous.All() {
		if err := run(conn, x.DB, c.removals(target.Set, x)); err != nil {
			return nil, fmt.Errorf("cannot remove the search index %s or its alias: %w", Label(x), err)
		}
	}
	for _, x := range c.Wanted.All() {
		refusal, err := c.create(conn, target, x)
		if err != nil {
			return leftOut, fmt.Errorf("cannot create the search index %s: %w", Label(x), err)
		}
		if refusal != "" {
			leftOut = append(leftOut, Label(x)+" ("+refusal+")")
		}
	}
	dictionaries, err := c.copyDictionaries(conn, target)
	return append(leftOut, dictionaries...), err
}

// removals returns the commands for an index of the previous copy.
func (c Copy) removals(target *catalog.Set, x *catalog.Index) (commands [][]string) {
	for _, alias := range c.Previous.Aliases(x) {
		if owner := target.Aliased(x.DB, alias); owner != nil && owner.Name == x.Name && c.Wanted.Aliased(x.DB, alias) == nil {
			commands = append(commands, []string{"FT.ALIASDEL", alias})
		}
	}
	if c.Wanted.Get(x.DB, x.Name) == nil && target.Get(x.DB, x.Name) != nil {
		commands = append(commands, []string{"FT.DROPINDEX", x.Name})
	}
	return commands
}

func (c Copy) create(conn *client.Conn, target Found, x *catalog.Index) (refusal string, err error) {
	if !target.HasSearch {
		return NoSearch, nil
	}
	if conflict := c.Conflict(target, x); conflict != "" && !c.Replace {
		return conflict + "; use --replace", nil
	}
	commands := c.additions(target, x)
	if c.DryRun && len(commands) > 0 {
		return c.expectedRefusal, nil
	}
	err = run(conn, x.DB, commands)
	if reply := client.ErrorReply(err); reply != "" && !client.IsTransientReply(reply) {
		return strings.TrimPrefix(reply, "ERR "), nil
	}
	return "", err
}

// additions returns the commands that the target needs for a wanted index.
func (c Copy) additions(target Found, x *catalog.Index) [][]string {
	commands := c.Wanted.Commands(x)
	old := target.Set.Get(x.DB, x.Name)
	if old == nil {
		return commands
	}
	if !SameSchema(old, x, max(c.Origin, target.Origin)) || c.Replace && !hasSynonyms(x, old) { // No command removes a synonym.
		commands = slices.Insert(commands, 0, []string{"FT.DROPINDEX", x.Name})
		for _, alias := range target.Set.Aliases(old) {
			if isTargetsOwn := c.Previous.Aliased(x.DB, alias) == nil && c.Wanted.Aliased(x.DB, alias) == nil; isTargetsOwn {
				commands = append(commands, []string{"FT.ALIASUPDATE", alias, x.Name})
			}
		}
		return commands
	}
	done := map[string]bool{}
	for _, command := range target.Set.Commands(old) {
		done[string(client.EncodeCommands(command))] = true
	}
	return slices.DeleteFunc(commands[1:], func(command []string) bool { return done[string(client.EncodeCommands(command))] })
}

// hasSynonyms reports whether x has all synonyms of another index.
func hasSynonyms(x, other *catalog.Index) bool {
	for term, groups := range other.Synonyms {
		if slices.ContainsFunc(groups, func(id string) bool { return !slices.Contains(x.Synonyms[term], id) }) {
			return false
		}
	}
	return true
}

func run(conn *client.Conn, db int, commands [][]string) error {
	if len(commands) == 0 {
		return nil
	}
	return (&topology.Node{Conn: conn}).InDatabase(db, func() error {
		for _, command := range commands {
			if _, err := conn.Do(command...); err != nil {
				return err
			}
		}
		return nil
	})
}

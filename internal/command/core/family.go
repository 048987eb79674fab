package core

import (
	"fmt"
	"math/bits"
	"slices"
)

// Family holds the commands of a registered data type.
type Family struct {
	// Group is the group in COMMAND DOCS.
	Group string
	// Category is the ACL category of all its commands, in lower case and without '@'. It is created if it is
	// new, and may be empty.
	Category string
	// Module is the Redis module that has these commands, or empty. Clients detect a type by this name and
	// ModuleVersion, in MODULE LIST, HELLO and INFO. Only one family of a module sets the version.
	Module        string
	ModuleVersion int
	Specs         []*Spec
	// Docs has the documentation of every command and subcommand, by its full name.
	Docs map[string]Doc
}

// Doc is what COMMAND DOCS says about a command of a Family.
type Doc struct {
	Since      string
	Complexity string // "O(1)" if empty
	Summary    string
	Args       string // in the notation of parseDocArgs
}

// registeredSpecs are the commands of each registered family.
var registeredSpecs [][]*Spec

// RegisteredFamilies returns the commands of each family that RegisterFamily has added.
func RegisteredFamilies() [][]*Spec { return registeredSpecs }

// RegisterFamily adds a family to Families. It may be called only while the program is initialized, and panics
// if a command has no valid documentation.
func RegisterFamily(f *Family) {
	docs := map[string]DocEntry{}
	specs := f.adopt(f.Specs, "", addCategory(f.Category), docs)
	registeredSpecs = append(registeredSpecs, specs)
	Document(f.Group, docs)
	if f.ModuleVersion != 0 {
		Modules = append(Modules, newModule(f.Module, f.ModuleVersion))
	}
}

// adopt returns copies of specs that have the category, and adds their documentation to docs.
func (f *Family) adopt(specs []*Spec, prefix string, cat Categories, docs map[string]DocEntry) []*Spec {
	var out []*Spec
	for _, s := range specs {
		name := prefix + s.Name
		d := f.Docs[name]
		if d.Since == "" || d.Summary == "" {
			panic(fmt.Sprintf("command: %q is not documented", name))
		}
		checkDocArgs(d.Args) // panics now, and not in COMMAND DOCS
		docs[name] = DocEntry{Since: d.Since, Complexity: d.Complexity, Summary: d.Summary, Args: d.Args, module: f.Module}
		c := *s
		c.Cats |= cat
		if !s.InnerSubs {
			c.Subs = f.adopt(s.Subs, name+"|", cat, docs)
		}
		out = append(out, &c)
	}
	return out
}

// addCategory returns the category with a name, and creates it if needed.
func addCategory(name string) Categories {
	if name == "" {
		return 0
	}
	if !slices.Contains(categoryNames, name) {
		if len(categoryNames) == bits.OnesCount64(uint64(^Categories(0))) {
			panic("command: too many ACL categories")
		}
		categoryNames = append(categoryNames, name)
	}
	return categoryByName([]byte(name))
}

// HashWriter implements Ctx.WriteHash. The hash family sets it, because the core cannot import a family.
var HashWriter func(c *Ctx, k *Key, pairs [][]byte, replace bool) bool

// WriteHash sets pairs of fields and values, and makes the command replicate as HSET. With replace, the other
// fields and the TTL are removed. It reports false after it has replied with an error.
func (c *Ctx) WriteHash(k *Key, pairs [][]byte, replace bool) (done bool) {
	return HashWriter(c, k, pairs, replace)
}

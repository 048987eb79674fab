package json

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/json/document"
)

// Family has the JSON commands.
var Family = newFamily([]definition{
	{name: "set", arity: -4, flags: grows, run: set, path: 2,
		args: "key:key0 path value [condition(NX|XX)] [FORMAT=format] [FPHA=type]", summary: "Sets or adds the values at a path."},
	{name: "mset", arity: -4, flags: grows, run: mset, keys: core.Range(1, -1, 3, core.KeyRW|core.KeyUpdate), since: "2.6.0",
		args: "triplet{key:key0 path value}...", summary: "Sets values in one or more documents atomically."},
	{name: "merge", arity: -4, flags: grows, run: merge, path: 2, since: "2.6.0",
		args: "key:key0 path value [FORMAT=format]", summary: "Applies a merge patch to the values at a path."},
	{name: "del", arity: -2, flags: core.Write, run: del, path: 2,
		args: "key:key0 [path]", summary: "Deletes the values at a path."},
	{name: "forget", arity: -2, flags: core.Write, run: del, path: 2,
		args: "key:key0 [path]", summary: "An alias of JSON.DEL."},
	{name: "clear", arity: -2, flags: core.Write, run: clearValues, path: 2, since: "2.0.0",
		args: "key:key0 [path]", summary: "Empties arrays and objects, and sets numbers to 0."},
	{name: "get", arity: -2, flags: core.ReadOnly, run: get, path: 2,
		args: "key:key0 [INDENT=indent] [NEWLINE=newline] [SPACE=space] [FORMAT=format] [path...]", summary: "Returns the values at one or more paths as JSON text."},
	{name: "mget", arity: -3, flags: core.ReadOnly, run: mget, keys: core.Range(1, -2, 1, core.KeyRO|core.KeyAccess),
		args: "key:key0... path", summary: "Returns the values at a path in several documents."},
	{name: "type", arity: -2, flags: core.ReadOnly, run: typeOf, path: 2, shallow: true,
		args: "key:key0 [path]", summary: "Returns the types of the values at a path."},
	{name: "resp", arity: -2, flags: core.ReadOnly, run: asRESP, path: 2,
		args: "key:key0 [path]", summary: "Returns the values at a path as nested replies."},
	{name: "toggle", arity: -2, flags: core.Write, run: toggle, path: 2, shallow: true, since: "2.0.0",
		args: "key:key0 [path]", summary: "Negates booleans."},
	{name: "numincrby", arity: 4, flags: core.Write, run: arithmetic(document.Add, "json.numincrby"), path: 2, shallow: true,
		args: "key:key0 path value:dbl", summary: "Adds to numbers."},
	{name: "nummultby", arity: 4, flags: core.Write, run: arithmetic(document.Multiply, "json.nummultby"), path: 2, shallow: true,
		args: "key:key0 path value:dbl", summary: "Multiplies numbers."},
	{name: "numpowby", arity: 4, flags: core.Write, run: arithmetic(document.Power, "json.numpowby"), path: 2, shallow: true,
		args: "key:key0 path value:dbl", summary: "Raises numbers to a power."},
	{name: "strappend", arity: -3, flags: grows, run: strAppend, path: 2,
		args: "key:key0 [path] value", summary: "Appends to strings."},
	{name: "strlen", arity: -2, flags: core.ReadOnly, run: length(ofString), path: 2, shallow: true,
		args: "key:key0 [path]", summary: "Returns the lengths of strings."},
	{name: "arrappend", arity: -4, flags: grows, run: arrAppend, path: 2, shallow: true,
		args: "key:key0 path value...", summary: "Appends values to arrays."},
	{name: "arrinsert", arity: -5, flags: grows, run: arrInsert, path: 2, shallow: true,
		args: "key:key0 path index:int value...", summary: "Inserts values into arrays before an index."},
	{name: "arrindex", arity: -4, flags: core.ReadOnly, run: arrIndex, path: 2,
		args: "key:key0 path value [range{start:int [stop:int]}]", summary: "Returns the first index of a value in arrays."},
	{name: "arrlen", arity: -2, flags: core.ReadOnly, run: length(ofArray), path: 2, shallow: true,
		args: "key:key0 [path]", summary: "Returns the lengths of arrays."},
	{name: "arrpop", arity: -2, flags: core.Write, run: arrPop, path: 2,
		args: "key:key0 [FORMAT=format] [target{path [index:int]}]", summary: "Removes and returns one element of arrays."},
	{name: "arrtrim", arity: 5, flags: core.Write, run: arrTrim, path: 2,
		args: "key:key0 path start:int stop:int", summary: "Trims arrays to a range of indexes."},
	{name: "objkeys", arity: -2, flags: core.ReadOnly, run: objKeys, path: 2,
		args: "key:key0 [path]", summary: "Returns the member names of objects."},
	{name: "objlen", arity: -2, flags: core.ReadOnly, run: length(ofObject), path: 2, shallow: true,
		args: "key:key0 [path]", summary: "Returns the number of members of objects."},
})

const grows = core.Write | core.DenyOOM

var debugMemory = definition{name: "memory", arity: -3, flags: core.ReadOnly, run: memory, path: 3, keys: core.One(2, core.KeyRO),
	args: "key:key0 [path]", summary: "Returns the sizes of the values at a path in bytes."}

// definition is a command with its documentation.
type definition struct {
	name  string
	arity int
	flags core.Flags
	keys  core.KeySpec // if not the first argument
	run   func(*call)
	// path is the position of the path, or 0 if the command has several keys.
	path int
	// shallow means that the work for one match does not depend on its size.
	shallow bool

	since, args, summary string
}

func (def *definition) spec(name string) *core.Spec {
	keys := def.keys
	if keys.Index == 0 {
		keys = core.One(1, core.KeyRO|core.KeyAccess)
		if def.flags&core.Write != 0 {
			keys.Flags = core.KeyRW | core.KeyAccess | core.KeyUpdate
		}
	}
	return &core.Spec{Name: name, Arity: def.arity, Flags: def.flags, Keys: []core.KeySpec{keys}, Handler: def.handle, Cost: def.cost}
}

func (def *definition) doc() core.Doc {
	doc := core.Doc{Since: def.since, Summary: def.summary, Args: def.args, Complexity: "O(N), where N is the size of the values that the path visits"}
	if doc.Since == "" {
		doc.Since = "1.0.0"
	}
	return doc
}

func newFamily(definitions []definition) *core.Family {
	f := &core.Family{
		Group: "module", Category: "json", Module: "ReJSON", ModuleVersion: 80800,
		Specs: []*core.Spec{{Name: "json.debug", Arity: -2, Flags: core.ReadOnly, Subs: []*core.Spec{
			debugMemory.spec("memory"),
			{Name: "help", Arity: 2, Flags: core.ReadOnly, Handler: debugHelp},
		}}},
		Docs: map[string]core.Doc{
			"json.debug":        {Since: "1.0.0", Summary: "A container for JSON debugging commands."},
			"json.debug|memory": debugMemory.doc(),
			"json.debug|help":   {Since: "1.0.0", Summary: "Lists the subcommands of JSON.DEBUG."},
		},
	}
	for _, def := range definitions {
		f.Specs = append(f.Specs, def.spec("json."+def.name))
		f.Docs["json."+def.name] = def.doc()
	}
	return f
}

func debugHelp(c *core.Ctx) {
	c.W.Strings([]string{"MEMORY <key> [path] - reports memory usage", "HELP                - this message"})
}

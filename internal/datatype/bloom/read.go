package bloom

import (
	"bytes"
	"fmt"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/keyspace"
)

// filterIn returns the filter in an entry, if it has one.
func filterIn(k *core.Key, e keyspace.Entry) (f filter, ok bool) {
	if !e.Exists() || datatype.Of(e.Type(), e.Value()) != Type {
		return f, false
	}
	return view(datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value())), true
}

// exists treats a key of another type as a missing key, as Redis documents.
func exists(c *core.Ctx) {
	f, ok := filterIn(&c.Keys[0], c.Read(&c.Keys[0]))
	for _, item := range c.Args[2:] {
		c.W.Bool(ok && f.has(f.probesOf(item)))
	}
}

func mexists(c *core.Ctx) {
	c.W.Array(len(c.Args) - 2)
	exists(c)
}

func card(c *core.Ctx) {
	if v, exists, ok := c.ReadValue(&c.Keys[0], Type); ok && exists {
		c.W.Int(int64(view(v).items()))
	} else if ok {
		c.W.Int(0)
	}
}

// existing returns the filter of a command, or replies an error.
func existing(c *core.Ctx) (f filter, ok bool) {
	v, ok := sketch.Read(c, 0, Type, errNotFound)
	if !ok {
		return f, false
	}
	return view(v), true
}

// infoField is a field of BF.INFO. A negative value is replied as null.
type infoField struct {
	option, name string
	value        int64
}

func info(c *core.Ctx) {
	if len(c.Args) > 3 {
		c.W.Error("ERR wrong number of arguments for 'bf.info' command")
		return
	}
	f, ok := existing(c)
	if !ok {
		return
	}
	total, expansion := f.totals(), int64(-1)
	if f.scales() {
		expansion = int64(f.expansion())
	}
	fields := []infoField{
		{"capacity", "Capacity", int64(total.capacity)},
		{"size", "Size", int64(total.bytes) + 32 + 64*int64(f.count())}, // with Redis' overhead
		{"filters", "Number of filters", int64(f.count())},
		{"items", "Number of items inserted", int64(f.items())},
		{"expansion", "Expansion rate", expansion},
	}
	if len(c.Args) == 3 {
		i := slices.IndexFunc(fields, func(field infoField) bool { return bytes.EqualFold(c.Args[2], []byte(field.option)) })
		if i < 0 {
			c.W.Error("Invalid information value")
			return
		}
		fields = fields[i : i+1]
	}
	named := len(fields) > 1 || c.W.Proto == 3
	if named {
		c.W.Map(len(fields))
	} else {
		c.W.Array(1)
	}
	for _, field := range fields {
		if named {
			c.W.SimpleString(field.name)
		}
		if field.value < 0 {
			c.W.Null()
		} else {
			c.W.Int(field.value)
		}
	}
}

func debug(c *core.Ctx) {
	f, ok := existing(c)
	if !ok {
		return
	}
	c.W.Array(1 + f.count())
	c.W.BulkString(fmt.Sprintf("size:%d", f.items()))
	for _, s := range f.subs() {
		c.W.BulkString(fmt.Sprintf("bytes:%d bits:%d hashes:%d hashwidth:64 capacity:%d size:%d ratio:%.6g",
			s.bytes, s.bits, s.hashes, s.capacity, s.items, s.errorRate))
	}
}

package tdigest

import (
	"cmp"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/object"
	"clusternode/resp"
)

var errKeyword = problem("wrong keyword")

// commit stores a digest under the first key, whose body is b if it exists, and replies.
func commit(c *core.Ctx, d *digest, b datatype.Body, exists bool) {
	if d.flush(); d.weight > maxWeight {
		c.W.Error(errPrefix + "overflow detected")
		return
	}
	if !exists {
		var ok bool
		if b, ok = c.CreateValue(&c.Keys[0], Type, object.EncFlat, d.size()); !ok {
			return
		}
	}
	if err := d.store(b); err != nil {
		sketch.Fail(c, err)
		return
	}
	sketch.Done(c)
}

func parseCompression(arg []byte) (int64, error) {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, problem("error parsing compression parameter")
	case n < 1:
		return 0, problem("compression parameter needs to be a positive integer")
	case n > maxCompression:
		return 0, problem("allocation failed")
	}
	return n, nil
}

func create(c *core.Ctx) {
	if len(c.Args) != 2 && len(c.Args) != 4 {
		sketch.Fail(c, sketch.WrongArity(c))
		return
	}
	d := newDigest(defaultCompression)
	defer d.release()
	var err error
	b, exists, ok := c.OpenValue(&c.Keys[0], Type)
	switch {
	case !ok:
		return
	case exists:
		err = problem("key already exists")
	case len(c.Args) == 2:
	case sketch.Is(c.Args[2], "compression"):
		d.compression, err = parseCompression(c.Args[3])
	default:
		err = errKeyword
	}
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	commit(c, d, b, false)
}

func reset(c *core.Ctx) {
	if b, ok := sketch.Open(c, Type, errMissing); ok {
		d := newDigest(headOf(b.Value()).compression)
		defer d.release()
		commit(c, d, b, true)
	}
}

func add(c *core.Ctx) {
	b, ok := sketch.Open(c, Type, errMissing)
	if !ok {
		return
	}
	d := load(b.Value())
	defer d.release()
	for _, arg := range c.Args[2:] {
		x, err := parseNumber(arg, "val parameter")
		if !isFinite(x) {
			err = problem("val parameter needs to be a finite number")
		}
		if err != nil {
			sketch.Fail(c, err)
			return
		}
		d.add(centroid{x, 1})
	}
	commit(c, d, b, true)
}

// parseMerge returns a compression of 0 if none is given. As in Redis, one known option makes others acceptable.
func parseMerge(c *core.Ctx) (compression int64, override bool, err error) {
	n, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return 0, false, problem("error parsing numkeys")
	case n < 1:
		return 0, false, problem("numkeys needs to be a positive integer")
	case n > int64(len(c.Args)-3):
		return 0, false, sketch.WrongArity(c)
	}
	options := c.Args[3+n:]
	index := func(keyword string) int {
		return slices.IndexFunc(options, func(arg []byte) bool { return sketch.Is(arg, keyword) })
	}
	override = index("override") >= 0
	switch i := index("compression"); {
	case len(options) == 0:
	case i == len(options)-1:
		err = sketch.WrongArity(c)
	case i >= 0:
		compression, err = parseCompression(options[i+1])
	case !override:
		err = errKeyword
	}
	return compression, override, err
}

func merge(c *core.Ctx) {
	compression, override, err := parseMerge(c)
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	b, exists, ok := c.OpenValue(&c.Keys[0], Type)
	if !ok {
		return
	}
	sources := make([][]byte, 0, 8)
	if exists && !override {
		sources = append(sources, b.Value())
		compression = cmp.Or(compression, headOf(b.Value()).compression)
	}
	var highest int64
	for i := 1; i < len(c.Keys); i++ {
		v, ok := sketch.Read(c, i, Type, errMissing)
		if !ok {
			return
		}
		sources = append(sources, v.Body)
		highest = max(highest, headOf(v.Body).compression)
	}
	d := newDigest(cmp.Or(compression, highest))
	defer d.release()
	for _, body := range sources {
		d.absorb(body)
	}
	commit(c, d, b, exists)
}

package query

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

func hasLatest(args [][]byte) bool { return len(args) > 2 && argscan.Find(args[2:], "latest") >= 0 }

// Fail replies with an error of package ranges, or any other whose text is a reply.
func Fail(c *core.Ctx, err error) {
	if err == ranges.ErrArity {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
	} else {
		c.W.Error(err.Error())
	}
}

// open looks up the command's series, or replies with an error.
func open(c *core.Ctx) (in ranges.Input, ok bool) {
	k := &c.Keys[0]
	e := c.Read(k)
	v, ok := k.Part.ValueOf(e, series.Type)
	switch {
	case !e.Exists():
		Fail(c, ranges.Error("the key does not exist"))
		return in, false
	case !ok:
		c.W.Error("ERR " + resp.ErrWrongType)
		return in, false
	}
	in.Series = series.View(v)
	if !hasLatest(c.Args) {
		return in, true
	}
	if name, compacted := in.Series.Source(); compacted {
		if source, found := c.PeekLinked(k, name, series.Type); found {
			in.AddOpenBucket(series.View(source), k.Bytes)
		}
	}
	return in, true
}

func get(c *core.Ctx) {
	if len(c.Args) > 3 {
		Fail(c, ranges.ErrArity)
		return
	}
	switch in, ok := open(c); {
	case !ok:
	case len(c.Args) == 3 && !sketch.Is(c.Args[2], "latest"):
		Fail(c, ranges.Error("wrong 3rd argument"))
	default:
		ranges.WriteLast(c.W, &in)
	}
}

func rangeHandler(reverse bool) core.Handler {
	return func(c *core.Ctx) {
		in, ok := open(c)
		if !ok {
			return
		}
		o, err := ranges.Parse(c.Args[2], c.Args[3], c.Args[4:], reverse)
		if err == nil {
			r := ranges.NewReader(&o)
			defer r.Close()
			err = r.Write(c.W, &in)
		}
		if err != nil && err != ranges.ErrTooLarge { // the server handles a reply that exceeds its limit
			Fail(c, err)
		}
	}
}

func rangeCost(c *core.Ctx) int64 {
	const perArgument, manyArguments = 200, 5000
	cost := perArgument * int64(len(c.Args))
	k := &c.Keys[0]
	v, ok := k.Part.ValueOf(k.Part.Find(k.Hash, k.Bytes), series.Type)
	if !ok || len(c.Args) > manyArguments {
		return cost
	}
	if o, err := ranges.Parse(c.Args[2], c.Args[3], c.Args[4:], false); err == nil {
		cost += o.Cost(series.View(v))
	}
	return cost
}

package geo

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/zset"
	"clusternode/internal/encoding/geo"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on places, which are sorted sets: a score is the cell
// of a point.
var Specs = []*core.Spec{
	{Name: "geoadd", Arity: -5, Flags: core.Write | core.DenyOOM, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: zset.CostOfAdd, Handler: geoadd},
	{Name: "geodist", Arity: -4, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Handler: geodist},
	{Name: "geohash", Arity: -2, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: core.CostOfMembers, Handler: geohash},
	{Name: "geopos", Arity: -2, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: core.CostOfMembers, Handler: geopos},
	{Name: "geosearch", Arity: -7, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfPlaces(geoSearch),
		Handler: func(c *core.Ctx) { geosearch(c, geoSearch) }},
	{Name: "geosearchstore", Arity: -8, Flags: core.Write | core.DenyOOM, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.One(2, core.KeyRO|core.KeyAccess)},
		Cost: costOfPlaces(geoSearch | geoStore), Handler: func(c *core.Ctx) { geosearch(c, geoSearch|geoStore) }},
	{Name: "georadius", Arity: -6, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatGeo,
		Keys: geoRadiusKeys(6), FindKeys: findGeoKeys, Cost: costOfPlaces(geoCoords | geoMayStore),
		Handler: func(c *core.Ctx) { geosearch(c, geoCoords|geoMayStore) }},
	{Name: "georadius_ro", Arity: -6, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfPlaces(geoCoords),
		Handler: func(c *core.Ctx) { geosearch(c, geoCoords) }},
	{Name: "georadiusbymember", Arity: -5, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatGeo,
		Keys: geoRadiusKeys(5), FindKeys: findGeoKeys, Cost: costOfPlaces(geoMember | geoMayStore),
		Handler: func(c *core.Ctx) { geosearch(c, geoMember|geoMayStore) }},
	{Name: "georadiusbymember_ro", Arity: -5, Flags: core.ReadOnly, Cats: core.CatGeo,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfPlaces(geoMember),
		Handler: func(c *core.Ctx) { geosearch(c, geoMember) }},
}

func geoRadiusKeys(from int) []core.KeySpec {
	return []core.KeySpec{
		core.One(1, core.KeyRO|core.KeyAccess),
		{Flags: core.KeyOW | core.KeyUpdate, Keyword: "STORE", From: from, Step: 1},
		{Flags: core.KeyOW | core.KeyUpdate, Keyword: "STOREDIST", From: from, Step: 1},
	}
}

// findGeoKeys finds the source and, of STORE and STOREDIST, the last that is said.
func findGeoKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	if len(args) < 2 {
		return out, false
	}
	out = append(out, core.KeyPos{Arg: 1, Flags: core.KeyRO | core.KeyAccess})
	if at := geoStoreArg(args); at > 0 {
		out = append(out, core.KeyPos{Arg: at, Flags: core.KeyOW | core.KeyUpdate})
	}
	return out, true
}

// geoStoreArg is the argument that names the target of GEORADIUS, 0 if none does.
func geoStoreArg(args [][]byte) (at int) {
	for i := 5; i+1 < len(args); i++ {
		if core.EqualFold(args[i], "store") || core.EqualFold(args[i], "storedist") {
			i++
			at = i
		}
	}
	return at
}

// geoUnits are meters.
var geoUnits = [...]struct {
	name   string
	meters float64
}{{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}}

// geoUnit reads a unit; ok is false after an error was replied.
func geoUnit(c *core.Ctx, arg []byte) (meters float64, ok bool) {
	for _, u := range geoUnits {
		if core.EqualFold(arg, u.name) {
			return u.meters, true
		}
	}
	c.W.Error("ERR unsupported unit provided. please use M, KM, FT, MI")
	return 0, false
}

// geoPoint reads a longitude and a latitude; ok is false after an error was
// replied.
func geoPoint(c *core.Ctx, args [][]byte) (p geo.Point, ok bool) {
	var ok2 bool
	p.Lon, ok = zset.ParseDouble(args[0])
	p.Lat, ok2 = zset.ParseDouble(args[1])
	switch {
	case !ok || !ok2:
		c.W.Error(resp.ErrNotFloat)
		return p, false
	case !p.Valid():
		text := fmt.Sprintf("ERR invalid longitude,latitude pair %f,%f", p.Lon, p.Lat)
		c.W.Error(strings.NewReplacer("+Inf", "inf", "Inf", "inf").Replace(text)) // as C prints it
		return p, false
	}
	return p, true
}

// geoadd is ZADD of the points' scores.
func geoadd(c *core.Ctx) {
	flags, first := 0, 2
options:
	for ; first < len(c.Args); first++ {
		switch a := c.Args[first]; {
		case core.EqualFold(a, "nx"):
			flags |= zset.AddNX
		case core.EqualFold(a, "xx"):
			flags |= zset.AddXX
		case core.EqualFold(a, "ch"):
			flags |= zset.AddCH
		default:
			break options
		}
	}
	triples := c.Args[first:]
	if len(triples)%3 != 0 || flags&zset.AddNX != 0 && flags&zset.AddXX != 0 {
		c.W.Error(resp.ErrSyntax)
		return
	}
	args := append(make([][]byte, 0, len(c.Args)), c.Args[:first]...)
	digits := make([]byte, 0, len(triples)/3*17)
	for i := 0; i < len(triples); i += 3 {
		p, ok := geoPoint(c, triples[i:])
		if !ok {
			return
		}
		at := len(digits)
		digits = strconv.AppendUint(digits, geo.Encode(p, geo.MaxStep).Bits, 10)
		args = append(args, digits[at:len(digits):len(digits)], triples[i+2])
	}
	c.Args = args
	c.RewriteArgs(core.ArgEdit{At: 0, Arg: zset.WordZadd})
	zset.Add(c, 0)
}

// geoDistance replies a number of meters in a unit, with four decimals.
func geoDistance(c *core.Ctx, meters, unit float64) {
	c.W.Bulk(geo.AppendDistance(core.NumberBuffer(c), meters/unit))
}

// geoCoordinates replies a point with 17 decimals, without zeros at the end, as
// Redis 7 does.
func geoCoordinates(c *core.Ctx, p geo.Point) {
	c.W.Array(2)
	for _, f := range [2]float64{p.Lon, p.Lat} {
		b := geo.AppendDegrees(core.NumberBuffer(c), f)
		for b[len(b)-1] == '0' {
			b = b[:len(b)-1]
		}
		if b[len(b)-1] == '.' {
			b = b[:len(b)-1]
		}
		c.W.FormattedDouble(b)
	}
}

func geodist(c *core.Ctx) {
	unit, ok := 1.0, true
	switch len(c.Args) {
	case 4:
	case 5:
		if unit, ok = geoUnit(c, c.Args[4]); !ok {
			return
		}
	default:
		c.W.Error(resp.ErrSyntax)
		return
	}
	z, exists, ok := zset.Read(c, &c.Keys[0])
	if !ok {
		return
	}
	if exists {
		a, hasA := z.Score(c.Args[2])
		b, hasB := z.Score(c.Args[3])
		if hasA && hasB {
			geoDistance(c, geo.Distance(geo.Decode(a), geo.Decode(b)), unit)
			return
		}
	}
	c.W.Null()
}

// eachPlace calls f with the score of each member that is named, or missing.
func eachPlace(c *core.Ctx, f func(score float64), missing func()) {
	z, exists, ok := zset.Read(c, &c.Keys[0])
	if !ok {
		return
	}
	c.W.Array(len(c.Args) - 2)
	for _, m := range c.Args[2:] {
		if exists {
			if s, found := z.Score(m); found {
				f(s)
				continue
			}
		}
		missing()
	}
}

func geohash(c *core.Ctx) {
	eachPlace(c, func(s float64) { c.W.Bulk(geo.AppendString(core.NumberBuffer(c), s)) }, c.W.Null)
}

func geopos(c *core.Ctx) {
	eachPlace(c, func(s float64) { geoCoordinates(c, geo.Decode(s)) }, c.W.NullArray)
}

// geoSource looks the source of a search up.
func geoSource(c *core.Ctx, k *core.Key) (z object.ZSet, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeZSet)
	if !ok || !e.Exists() {
		return z, false, ok
	}
	return zset.Of(k, e), true, true
}

// costOfPlaces estimates a kind of search. If a search of the whole source would be long,
// it counts the members in the cells that the search will visit.
func costOfPlaces(kind int) func(*core.Ctx) int64 {
	return func(c *core.Ctx) int64 {
		source := geoSourceKey(c, kind)
		e := source.Part.Find(source.Hash, source.Bytes)
		if !e.Exists() || e.Type() != keyspace.TypeZSet {
			return 0
		}
		z := zset.Of(source, e)
		each := nanosPerPlace + int64(len(c.Args)) // a polygon takes a step per vertex
		if len(c.Keys) > 1 {
			each += zset.NanosPerScored
		}
		members := z.Len()
		if int64(members)*each > core.LongCost && len(c.Args) <= maxEstimatedArgs {
			members = geoCandidates(c, kind, &z, int(core.LongCost/each/4))
		}
		return int64(members) * each
	}
}

// geoCandidates is the number of members that a search tests, or an upper bound that is at
// most few. It does not reply.
func geoCandidates(c *core.Ctx, kind int, z *object.ZSet, few int) (n int) {
	saved := *c.W
	q := geoQuery{unit: 1}
	ok := q.parse(c, kind, z, true)
	*c.W = saved // the handler will report the error
	if !ok {
		return 0
	}
	// The cells are usually close in the order of scores, and one range is cheaper to count.
	first, end := math.Inf(1), 0.0
	var cells [9][2]float64
	used := cells[:0]
	q.eachCell(func(lo, hi float64) bool {
		first, end, used = min(first, lo), max(end, hi), append(used, [2]float64{lo, hi})
		return true
	})
	if all := z.RankOfScore(end, false) - z.RankOfScore(first, false); all <= few {
		return max(all, 0)
	}
	for _, cell := range used {
		n += z.RankOfScore(cell[1], false) - z.RankOfScore(cell[0], false)
	}
	return n
}

const (
	// nanosPerPlace is what it takes to decode a score, measure the distance and sort it.
	nanosPerPlace = 150
	// maxEstimatedArgs keeps large polygons, which are slow to parse, out of the estimate.
	maxEstimatedArgs = 128
)

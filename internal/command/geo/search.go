package geo

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/command/zset"
	"clusternode/internal/encoding/geo"
	"clusternode/object"
	"clusternode/resp"
)

// What a search is.
const (
	geoSearch   = 1 << iota // GEOSEARCH: options say around what, and how far
	geoStore                // GEOSEARCHSTORE: the first key is the target
	geoCoords               // GEORADIUS: around a point
	geoMember               // GEORADIUSBYMEMBER: around a member
	geoMayStore             // STORE and STOREDIST are options
)

// geoQuery is a search.
type geoQuery struct {
	shape                          geo.Shape
	unit                           float64 // meters
	withDist, withHash, withCoords bool
	any                            bool
	sort                           int // 1: nearest first, -1: farthest first
	count                          int64
	target                         *core.Key // nil: reply
	storeDist                      bool

	fromMember, fromPoint, byRadius, byBox, byPolygon bool
}

// geosearch is all searches.
func geosearch(c *core.Ctx, kind int) {
	z, exists, ok := geoSource(c, geoSourceKey(c, kind))
	if !ok {
		return
	}
	q := geoQuery{unit: 1}
	if !q.parse(c, kind, &z, exists) {
		return
	}
	if !exists {
		noPlaces(c, &q)
		return
	}
	found := foundPool.Get().(*foundPlaces)
	defer found.release()
	found.search(&z, &q)
	switch {
	case len(found.places) == 0:
		noPlaces(c, &q)
	case q.target != nil:
		storePlaces(c, &q, found)
	default:
		replyFound(c, &q, found)
	}
}

func geoSourceKey(c *core.Ctx, kind int) *core.Key {
	if kind&geoStore != 0 {
		return &c.Keys[1]
	}
	return &c.Keys[0]
}

// noPlaces replies that nothing was found, and deletes the target.
func noPlaces(c *core.Ctx, q *geoQuery) {
	if q.target == nil {
		c.W.Array(0)
		return
	}
	if core.DeleteKey(c, q.target) && q.byPolygon {
		zset.PropagateScored(c, q.target, nil)
	}
	c.W.Int(0)
}

// parse reads what to search for; it replies the error and is false if it cannot.
func (q *geoQuery) parse(c *core.Ctx, kind int, z *object.ZSet, exists bool) bool {
	args, ok := c.Args[2:], true
	switch {
	case kind&geoCoords != 0:
		if q.shape.Center, ok = geoPoint(c, args); !ok || !q.radius(c, args[2:]) {
			return false
		}
		args = args[4:]
	case kind&geoMember != 0:
		// Without a source Redis does not look at the radius.
		if exists && (!q.center(c, z, args[0]) || !q.radius(c, args[1:])) {
			return false
		}
		args = args[3:]
	case kind&geoStore != 0:
		q.target = &c.Keys[0]
		args = args[1:]
	}
	for len(args) > 0 {
		used := q.option(c, kind, z, exists, args)
		switch {
		case used < 0:
			return false
		case used == 0:
			c.W.Error(resp.ErrSyntax)
			return false
		}
		args = args[used:]
	}
	return q.check(c, kind)
}

// check looks at how the options go together.
func (q *geoQuery) check(c *core.Ctx, kind int) bool {
	switch {
	case q.target != nil && (q.withDist || q.withHash || q.withCoords):
		what := "STORE option in GEORADIUS"
		if kind&geoStore != 0 {
			what = "GEOSEARCHSTORE"
		}
		c.W.Error("ERR " + what + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
	case kind&geoSearch != 0 && !q.byPolygon && !q.fromMember && !q.fromPoint:
		c.W.Error("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + string(c.Args[0]))
	case kind&geoSearch != 0 && !q.byPolygon && !q.byRadius && !q.byBox:
		c.W.Error("ERR exactly one of BYRADIUS and BYBOX can be specified for " + string(c.Args[0]))
	case q.any && q.count == 0:
		c.W.Error("ERR the ANY argument requires COUNT argument")
	default:
		if q.count > 0 && q.sort == 0 && !q.any {
			q.sort = 1 // to return the nearest ones
		}
		return true
	}
	return false
}

// option reads one option and returns how many arguments it took: 0 if it is none,
// -1 after an error was replied.
func (q *geoQuery) option(c *core.Ctx, kind int, z *object.ZSet, exists bool, args [][]byte) (used int) {
	took := func(n int, ok bool) int {
		if !ok {
			return -1
		}
		return n
	}
	left, search := len(args)-1, kind&geoSearch != 0 && !q.byPolygon
	switch a := args[0]; {
	case core.EqualFold(a, "withdist"):
		q.withDist = true
	case core.EqualFold(a, "withhash"):
		q.withHash = true
	case core.EqualFold(a, "withcoord"):
		q.withCoords = true
	case core.EqualFold(a, "any"):
		q.any = true
	case core.EqualFold(a, "asc"):
		q.sort = 1
	case core.EqualFold(a, "desc"):
		q.sort = -1
	case core.EqualFold(a, "count") && left > 0:
		n, ok := core.IntArg(c, args[1])
		if ok && n <= 0 {
			c.W.Error("ERR COUNT must be > 0")
			ok = false
		}
		q.count = n
		return took(2, ok)
	case kind&geoMayStore != 0 && left > 0 && (core.EqualFold(a, "store") || core.EqualFold(a, "storedist")):
		q.target, q.storeDist = &c.Keys[1], len(a) > len("store")
		return 2
	case search && !q.fromPoint && left > 0 && core.EqualFold(a, "frommember"):
		q.fromMember = true
		return took(2, !exists || q.center(c, z, args[1]))
	case search && !q.fromMember && left > 1 && core.EqualFold(a, "fromlonlat"):
		var ok bool
		q.shape.Center, ok = geoPoint(c, args[1:])
		q.fromPoint = true
		return took(3, ok)
	case search && !q.byBox && left > 1 && core.EqualFold(a, "byradius"):
		q.byRadius = true
		return took(3, q.radius(c, args[1:]))
	case search && !q.byRadius && left > 2 && core.EqualFold(a, "bybox"):
		q.byBox = true
		return took(4, q.box(c, args[1:]))
	case kind&geoSearch != 0 && !q.fromMember && !q.fromPoint && !q.byRadius && !q.byBox && left > 1 && core.EqualFold(a, "bypolygon"):
		q.byPolygon = true
		ok := q.polygon(c, args[1:])
		return took(2+2*len(q.shape.Vertices), ok)
	case kind&geoStore != 0 && core.EqualFold(a, "storedist"):
		q.storeDist = true
	default:
		return 0
	}
	return 1
}

// center makes a member the centre.
func (q *geoQuery) center(c *core.Ctx, z *object.ZSet, member []byte) bool {
	score, found := z.Score(member)
	if !found {
		c.W.Error("ERR could not decode requested zset member")
		return false
	}
	q.shape.Center = geo.Decode(score)
	return true
}

// geoLength reads a length in the query's unit; what names it in errors.
func geoLength(c *core.Ctx, arg []byte, what string) (f float64, ok bool) {
	if f, ok = zset.ParseDouble(arg); !ok {
		c.W.Error("ERR need numeric " + what)
	}
	return f, ok
}

func (q *geoQuery) radius(c *core.Ctx, args [][]byte) (ok bool) {
	r, ok := geoLength(c, args[0], "radius")
	if !ok {
		return false
	}
	if r < 0 {
		c.W.Error("ERR radius cannot be negative")
		return false
	}
	if q.unit, ok = geoUnit(c, args[1]); ok {
		q.shape.Radius = r * q.unit
	}
	return ok
}

func (q *geoQuery) box(c *core.Ctx, args [][]byte) (ok bool) {
	w, ok := geoLength(c, args[0], "width")
	if !ok {
		return false
	}
	h, ok := geoLength(c, args[1], "height")
	if !ok {
		return false
	}
	if w < 0 || h < 0 {
		c.W.Error("ERR height or width cannot be negative")
		return false
	}
	if q.unit, ok = geoUnit(c, args[2]); ok {
		q.shape.Box, q.shape.Width, q.shape.Height = true, w*q.unit, h*q.unit
	}
	return ok
}

// polygon reads the number of vertices and the vertices.
func (q *geoQuery) polygon(c *core.Ctx, args [][]byte) bool {
	n, ok := core.IntBetween(c, args[0], math.MinInt32, math.MaxInt32, "ERR invalid number of vertices")
	if !ok {
		return false
	}
	if n < 3 || n > int64(len(args)-1)/2 {
		c.W.Error("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices")
		return false
	}
	vertices := make([]geo.Point, n)
	for i := range vertices {
		if vertices[i], ok = geoPoint(c, args[1+2*i:]); !ok {
			return false
		}
	}
	q.shape = geo.Polygon(vertices)
	return true
}

func replyFound(c *core.Ctx, q *geoQuery, found *foundPlaces) {
	places := found.places
	parts := 1
	for _, with := range [...]bool{q.withDist, q.withHash, q.withCoords} {
		if with {
			parts++
		}
	}
	c.W.Array(len(places))
	for i := range places {
		p := &places[i]
		if parts > 1 {
			c.W.Array(parts)
		}
		c.W.Bulk(found.member(p))
		if q.withDist {
			geoDistance(c, p.distance, q.unit)
		}
		if q.withHash {
			c.W.Int(int64(p.score))
		}
		if q.withCoords {
			geoCoordinates(c, geo.Decode(p.score))
		}
	}
}

// storePlaces stores what was found under the target, with distances in the
// query's unit if they are asked for.
func storePlaces(c *core.Ctx, q *geoQuery, found *foundPlaces) {
	places := found.places
	list := make([]zset.Scored, len(places))
	for i := range places {
		list[i] = zset.Scored{Member: string(found.member(&places[i])), Score: places[i].score}
		if q.storeDist {
			list[i].Score = places[i].distance / q.unit
		}
	}
	zset.SortScored(list)
	event := "georadiusstore"
	if q.fromMember || q.fromPoint || q.byPolygon { // GEOSEARCHSTORE says around what
		event = "geosearchstore"
	}
	before := c.Stats.Dirty
	zset.StoreScored(c, q.target, event, list)
	if len(list) > 0 && c.Stats.Dirty > before {
		c.Dirty(len(list) - 1) // every place counts
		if q.byPolygon {
			zset.PropagateScored(c, q.target, list)
		}
	}
}

package cuckoo

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

var errCapacity error = errtext.Wording("Bad capacity")

// params describe a new filter.
type params struct{ capacity, bucketSize, iterations, expansion int64 }

func defaults(c *core.Ctx) params {
	s := &c.Env.Settings
	size := s.CuckooBucketSize.Load()
	return params{max(s.CuckooInitialSize.Load(), 2*size), size, s.CuckooMaxIterations.Load(), s.CuckooExpansion.Load()}
}

func (p params) validCapacity() bool {
	return p.capacity >= 2*p.bucketSize && p.capacity <= maxCapacity
}

func (p params) header() header {
	return newHeader(roundUp(p.capacity/p.bucketSize), int(p.bucketSize), int(p.iterations), roundUp(p.expansion))
}

// roundUp rounds up to a power of two, and keeps 0.
func roundUp(n int64) int { return 1 << bits.Len64(uint64(n-1)) }

// command returns a CF.RESERVE that does not depend on the directives of a replica.
func (p params) command(key []byte) [][]byte {
	number := func(n int64) []byte { return strconv.AppendInt(nil, n, 10) }
	return [][]byte{
		[]byte("CF.RESERVE"), key, number(p.capacity), []byte("BUCKETSIZE"), number(p.bucketSize),
		[]byte("MAXITERATIONS"), number(p.iterations), []byte("EXPANSION"), number(p.expansion),
	}
}

// parseReserve skips unknown and repeated options, because Redis accepts and replicates them.
func parseReserve(c *core.Ctx) (p params, err error) {
	if len(c.Args)%2 == 0 {
		return p, sketch.WrongArity(c)
	}
	p = defaults(c)
	var ok bool
	if p.capacity, ok = resp.ParseInt(c.Args[2]); !ok {
		return p, errCapacity
	}
	args := c.Args[3:]
	for _, o := range []struct {
		name        string
		value       *int64
		least, most int64
	}{
		{"MAXITERATIONS", &p.iterations, 1, maxIterations},
		{"BUCKETSIZE", &p.bucketSize, 1, maxBucketSize},
		{"EXPANSION", &p.expansion, 0, maxExpansion},
	} {
		i := slices.IndexFunc(args, func(arg []byte) bool { return sketch.Is(arg, o.name) })
		if i < 0 {
			continue
		}
		if *o.value, ok = resp.ParseInt(args[min(i+1, len(args)-1)]); !ok {
			return p, errtext.Wording("Couldn't parse " + o.name)
		}
		if *o.value < o.least || *o.value > o.most {
			return p, errtext.Wording(fmt.Sprintf("%s: value must be in the range [%d, %d]", o.name, o.least, o.most))
		}
	}
	if !p.validCapacity() {
		return p, errtext.Wording("Capacity must be in the range [2 * BUCKETSIZE, 1073741824]")
	}
	return p, nil
}

// request is a parsed command that adds items.
type request struct {
	params
	items    [][]byte
	noCreate bool
}

// parseAdd recognizes an option by its first letter, as Redis does.
func parseAdd(c *core.Ctx) (r request, err error) {
	r.params = defaults(c)
	args := c.Args[2:]
	if len(args) == 1 { // CF.ADD or CF.ADDNX
		r.items = args
		return r, nil
	}
	for ; len(args) > 0; args = args[1:] {
		switch letter := args[0][:min(1, len(args[0]))]; {
		case sketch.Is(letter, "n"):
			r.noCreate = true
		case !sketch.Is(letter, "i") && !sketch.Is(letter, "c"):
			return r, errtext.Wording("Unknown argument received")
		case len(args) == 1: // the value is missing
		case sketch.Is(letter, "i"):
			r.items = args[1:]
			return r, nil
		default:
			args = args[1:]
			if err := r.parseCapacity(args[0], sketch.Replayed(c)); err != nil {
				return r, err
			}
		}
	}
	return r, sketch.WrongArity(c)
}

func (p *params) parseCapacity(arg []byte, replayed bool) error {
	var ok bool
	if p.capacity, ok = resp.ParseInt(arg); !ok {
		return errCapacity
	}
	if replayed { // the primary may have a smaller cf-bucket-size
		p.capacity = max(p.capacity, 2*p.bucketSize)
	}
	if !p.validCapacity() {
		return errtext.Wording("Capacity must be in the range [cf-bucket-size * 2, 1073741824]")
	}
	return nil
}

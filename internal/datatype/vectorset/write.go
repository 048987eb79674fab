package vectorset

import (
	"fmt"

	"clusternode/internal/command/core"
)

// addition has the arguments of VADD.
type addition struct {
	parameters
	vector     vectorArgs
	name       []byte
	attributes []byte // nil without SETATTR
	ef         int
}

// parseAddition returns an error text for invalid arguments. The name is nil if they end after the vector.
func parseAddition(args [][]byte) (a addition, problem string) {
	a.m, a.quant, a.ef = defaultM, quantInt8, defaultBuildEF
	reduced, ok := 0, true
	if args = args[2:]; is(args[0], "REDUCE") {
		if reduced, ok = intBetween(args[1], 1, maxDim); !ok {
			return a, errVector
		}
		args = args[2:]
	}
	if a.vector, args, ok = cutVector(args); !ok || reduced > a.vector.dim {
		return a, errVector
	}
	if a.dim = uint32(a.vector.dim); reduced > 0 {
		a.dim, a.inputDim = uint32(reduced), a.dim
	}
	if len(args) == 0 {
		return a, ""
	}
	a.name = append([]byte{}, args[0]...)
	for args = args[1:]; len(args) > 0; args = args[1:] {
		switch option, valued := args[0], len(args) > 1; {
		case is(option, "CAS"): // every VADD is atomic, and a slow one leaves the event loop
		case is(option, "NOQUANT"):
			a.quant = quantNone
		case is(option, "Q8"):
			a.quant = quantInt8
		case is(option, "BIN"):
			a.quant = quantBinary
		case is(option, "SETATTR") && valued:
			args = args[1:]
			a.attributes = append([]byte{}, args[0]...)
		case is(option, "EF") && valued:
			args = args[1:]
			if a.ef, ok = intBetween(args[0], 1, maxEF); !ok {
				return a, "ERR invalid EF"
			}
		case is(option, "M") && valued:
			args = args[1:]
			m, ok := intBetween(args[0], minM, maxM)
			if a.m = uint16(m); !ok {
				return a, "ERR invalid M"
			}
		default:
			return a, "ERR invalid option after element"
		}
	}
	return a, ""
}

// mismatch returns an error text if the addition does not suit the set.
func (a *addition) mismatch(s *set) string {
	switch {
	case a.quant != s.quant:
		return "ERR asked quantization mismatch with existing vector set"
	case a.m != s.m:
		return "ERR asked M value mismatch with existing vector set"
	case a.inputDim > 0 && s.inputDim == 0 && a.vector.dim == int(s.dim):
		return "ERR cannot add projection to existing set without projection"
	case a.dim != s.dim || (a.inputDim > 0) != (s.inputDim > 0):
		return errDimension(a.vector.dim, s)
	case a.inputDim != s.inputDim:
		return errInputDimension(int(a.inputDim), s)
	}
	return ""
}

func vadd(c *core.Ctx) {
	a, problem := parseAddition(c.Args)
	x := a.vector.floats()
	switch {
	case x == nil:
		c.W.Error(errVector)
		return
	case problem != "":
		c.W.Error(problem)
		return
	case a.name == nil:
		replyWrongArity(c)
		return
	}
	s, ok := openSet(c)
	if !ok {
		return
	}
	isNew := s == nil
	if isNew {
		if s, ok = createFor(c, &a); !ok {
			return
		}
	} else if problem := a.mismatch(s); problem != "" {
		c.W.Error(problem)
		return
	}
	if s.inputDim > 0 {
		x = project(s.matrix(), x)
	}
	var err error
	e, found := s.find(a.name)
	if found {
		err = s.update(e, a.attributes, s.quantize(x), a.ef)
	} else {
		err = s.add(a.name, a.attributes, s.quantize(x), a.ef)
	}
	if err != nil && isNew {
		c.Remove(&c.Keys[0])
	}
	finish(c, err, !found)
}

func createFor(c *core.Ctx, a *addition) (s *set, ok bool) {
	if a.inputDim == 0 {
		return create(c, a.parameters, nil)
	}
	if int(a.dim)*int(a.inputDim) > maxMatrix && !c.C.Has(core.ClientPrimary) {
		c.W.Error(fmt.Sprintf("ERR the product of the two dimensions of REDUCE must be at most %d", maxMatrix))
		return nil, false
	}
	return create(c, a.parameters, newMatrix(a.parameters))
}

// finish reports the result of a change.
func finish(c *core.Ctx, err error, reply bool) {
	if err != nil {
		replyError(c, err)
		return
	}
	c.Changed(&c.Keys[0])
	c.W.Bool(reply)
}

// openElement replies false for a missing key or element.
func openElement(c *core.Ctx) (s *set, e element, found bool) {
	s, ok := openSet(c)
	if e, found = lookup(c, s); ok && !found {
		c.W.Bool(false)
	}
	return s, e, found
}

func vrem(c *core.Ctx) {
	switch s, e, found := openElement(c); {
	case !found:
	case s.len() == 1:
		c.Remove(&c.Keys[0])
		finish(c, nil, true)
	default:
		finish(c, s.remove(e), true)
	}
}

func vsetattr(c *core.Ctx) {
	if s, e, found := openElement(c); found {
		finish(c, s.setAttributes(e, c.Args[3]), true)
	}
}

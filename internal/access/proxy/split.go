package proxy

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// part is the keys of one slot in a command that is split.
type part struct {
	slot   slots.Slot
	args   [][]byte
	raw    []byte
	reply  []byte
	values [][]byte // of MGET, not yet taken
}

// split executes MGET, MSET, DEL, UNLINK, EXISTS or TOUCH with one request per slot.
func (s *session) split(c call) error {
	if err := s.drain(); err != nil {
		return err
	}
	step := 1
	if c.spec.Name == "mset" {
		step = 2
	}
	// The whole command is checked first, so that a user cannot get a part of it executed.
	if denial := s.login.Denial(c.spec, c.args, s.db, false); denial != "" {
		return s.fail(denial)
	}
	if (len(c.args)-1)%step != 0 {
		return s.fail(resp.WrongArity(c.spec.Name))
	}
	s.p.Stats.Split.Add(1)
	var parts []part
	var order []int32
	if len(c.raw) < largeBuffer {
		parts, order = partition(c.args, step)
	} else {
		s.offload(func() { parts, order = partition(c.args, step) })
	}
	for i := range parts {
		p := &parts[i]
		if err := s.forward(request{raw: p.raw, slot: p.slot, writes: c.spec.Is(core.Write), result: &p.reply}); err != nil {
			return err
		}
	}
	if err := s.drain(); err != nil {
		return err
	}
	total := int64(0)
	for i := range parts {
		if errorText(parts[i].reply) != "" {
			s.w.Raw(parts[i].reply)
			return nil
		}
		n, _ := cutHeader(parts[i].reply)
		total += n
	}
	switch c.spec.Name {
	case "mset":
		s.w.OK()
	case "mget":
		return s.mergeValues(parts, order)
	default:
		s.w.Int(total)
	}
	return nil
}

// partition groups the keys by slot. order has the index of each key's part.
func partition(args [][]byte, step int) (parts []part, order []int32) {
	bySlot := make(map[slots.Slot]int32, min(len(args), slots.Count))
	for i := 1; i < len(args); i += step {
		slot := slots.Of(args[i])
		at, ok := bySlot[slot]
		if !ok {
			at = int32(len(parts))
			bySlot[slot], parts = at, append(parts, part{slot: slot, args: append(make([][]byte, 0, 1+step), args[0])})
		}
		parts[at].args, order = append(parts[at].args, args[i:i+step]...), append(order, at)
	}
	for i := range parts {
		parts[i].raw = encode(parts[i].args...)
	}
	return parts, order
}

func (s *session) mergeValues(parts []part, order []int32) error {
	for i := range parts {
		p := &parts[i]
		if p.values = elementsOf(p.reply); len(p.values) != len(p.args)-1 {
			return &brokenError{"a node has sent a malformed reply to MGET"}
		}
	}
	s.w.Array(len(order))
	for _, at := range order {
		p := &parts[at]
		s.w.Raw(p.values[0])
		if p.values = p.values[1:]; len(s.w.Buf) >= largeBuffer {
			if err := s.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

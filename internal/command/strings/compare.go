package strings

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/zeebo/xxh3"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
)

// Commands that compare a string before they change it: the IFEQ family of SET,
// DELEX and DELIFEQ. Their effects carry no condition, so any replica can apply them.

// valueDigest is the reply of DIGEST: the 64-bit XXH3 hash of a value in hexadecimal.
func valueDigest(value []byte) (text [16]byte) {
	var sum [8]byte
	binary.BigEndian.PutUint64(sum[:], xxh3.Hash(value))
	hex.Encode(text[:], sum[:])
	return text
}

func digestString(c *core.Ctx) {
	e := c.Read(&c.Keys[0])
	if !e.Exists() || e.Type() != keyspace.TypeString {
		replyString(c, e)
		return
	}
	text := valueDigest(e.Value())
	c.W.Bulk(text[:])
}

// comparison returns the flag of IFEQ, IFNE, IFDEQ or IFDNE, and 0 for other words.
func comparison(arg []byte) core.SetFlags {
	return core.SetOption(arg, 0, core.InSet) & core.OptCompare
}

// compareString reports whether the comparison in flags holds for e. A missing key
// differs from every operand. ok is false after an error was replied.
func compareString(c *core.Ctx, e keyspace.Entry, flags core.SetFlags, operand []byte) (holds, ok bool) {
	equal := false
	switch {
	case !c.StringAt(e):
		return false, false
	case !e.Exists():
	case flags&(core.OptIfEq|core.OptIfNe) != 0:
		equal = bytes.Equal(e.Value(), operand)
	case len(operand) != 16:
		c.W.Error("ERR must be exactly 16 hexadecimal characters")
		return false, false
	default:
		text := valueDigest(e.Value())
		equal = core.EqualFold(operand, string(text[:]))
	}
	return equal == (flags&(core.OptIfEq|core.OptIfDigestEq) != 0), true
}

// lostOperand reports whether a SET from the primary lacks the operand of its comparison.
// Redis 8.8 and Valkey remove every argument that spells GET before they replicate it, so
// IFEQ get GET KEEPTTL arrives as IFEQ KEEPTTL. They replicate only comparisons that held.
// o and parsed are the result of parseSetOptions.
func lostOperand(c *core.Ctx, o setOptions, parsed bool) bool {
	if !parsed {
		return slices.ContainsFunc(c.Args[3:], func(arg []byte) bool { return comparison(arg) != 0 })
	}
	if o.flags&core.OptCompare == 0 || core.SetOption(o.operand, 0, core.InSet) == 0 {
		return false
	}
	if o.flags&(core.OptIfDigestEq|core.OptIfDigestNe) != 0 {
		return true
	}
	e := core.LiveEntry(c, &c.Keys[0])
	equal := e.Exists() && e.Type() == keyspace.TypeString && bytes.Equal(e.Value(), o.operand)
	return equal != (o.flags&core.OptIfEq != 0)
}

// optionsWithoutComparison reads the other options of such a SET.
func optionsWithoutComparison(c *core.Ctx) (o setOptions, ok bool) {
	var others [][]byte
	for args := c.Args[3:]; len(args) > 0; args = args[1:] {
		if comparison(args[0]) == 0 {
			others = append(others, args[0])
		} else if len(args) > 1 && core.SetOption(args[1], 0, core.InSet) == 0 {
			args = args[1:] // a repeated comparison that kept its operand
		}
	}
	o, ok = parseSetOptions(c, others, core.InSet)
	o.flags, o.held = o.flags|core.OptIfEq, true
	return o, ok
}

func delex(c *core.Ctx) {
	k := &c.Keys[0]
	if len(c.Args) == 2 {
		replyDeleted(c, k, core.LiveEntry(c, k).Exists())
		return
	}
	if len(c.Args) != 4 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	switch e, flag := c.Read(k), comparison(c.Args[2]); {
	case !e.Exists():
		c.W.Int(0)
	case e.Type() != keyspace.TypeString:
		c.W.Error("ERR Key should be of string type if conditions are specified")
	case flag == 0:
		c.W.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
	default:
		if holds, ok := compareString(c, e, flag, c.Args[3]); ok {
			replyDeleted(c, k, holds)
		}
	}
}

func delifeq(c *core.Ctx) {
	k := &c.Keys[0]
	if holds, ok := compareString(c, core.Touched(c, k), core.OptIfEq, c.Args[2]); ok {
		replyDeleted(c, k, holds)
	}
}

// replyDeleted deletes an existing key if the condition holds, and replies 1 or 0.
func replyDeleted(c *core.Ctx, k *core.Key, condition bool) {
	if !condition {
		c.W.Int(0)
		return
	}
	core.DeleteKey(c, k)
	c.Rewrite(core.WordDel, k.Bytes)
	c.W.Int(1)
}

func delexAccess(args [][]byte) core.KeyFlags {
	if len(args) > 2 && comparison(args[2]) != 0 {
		return core.KeyRW | core.KeyDelete
	}
	return core.KeyRM | core.KeyDelete
}

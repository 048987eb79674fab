package command

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/zeebo/xxh3"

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

func digestString(c *Ctx) {
	e := c.Read(&c.Keys[0])
	if !e.Exists() || e.Type() != keyspace.TypeString {
		c.replyString(e)
		return
	}
	text := valueDigest(e.Value())
	c.W.Bulk(text[:])
}

// comparison returns the flag of IFEQ, IFNE, IFDEQ or IFDNE, and 0 for other words.
func comparison(arg []byte) setFlags { return setOption(arg, 0, inSet) & optCompare }

// compareString reports whether the comparison in flags holds for e. A missing key
// differs from every operand. ok is false after an error was replied.
func (c *Ctx) compareString(e keyspace.Entry, flags setFlags, operand []byte) (holds, ok bool) {
	equal := false
	switch {
	case !c.StringAt(e):
		return false, false
	case !e.Exists():
	case flags&(optIfEq|optIfNe) != 0:
		equal = bytes.Equal(e.Value(), operand)
	case len(operand) != 16:
		c.W.Error("ERR must be exactly 16 hexadecimal characters")
		return false, false
	default:
		text := valueDigest(e.Value())
		equal = equalFold(operand, string(text[:]))
	}
	return equal == (flags&(optIfEq|optIfDigestEq) != 0), true
}

// lostOperand reports whether a SET from the primary lacks the operand of its comparison.
// Redis 8.8 and Valkey remove every argument that spells GET before they replicate it, so
// IFEQ get GET KEEPTTL arrives as IFEQ KEEPTTL. They replicate only comparisons that held.
// o and parsed are the result of parseSetOptions.
func (c *Ctx) lostOperand(o setOptions, parsed bool) bool {
	if !parsed {
		return slices.ContainsFunc(c.Args[3:], func(arg []byte) bool { return comparison(arg) != 0 })
	}
	if o.flags&optCompare == 0 || setOption(o.operand, 0, inSet) == 0 {
		return false
	}
	if o.flags&(optIfDigestEq|optIfDigestNe) != 0 {
		return true
	}
	e := c.live(&c.Keys[0])
	equal := e.Exists() && e.Type() == keyspace.TypeString && bytes.Equal(e.Value(), o.operand)
	return equal != (o.flags&optIfEq != 0)
}

// optionsWithoutComparison reads the other options of such a SET.
func (c *Ctx) optionsWithoutComparison() (o setOptions, ok bool) {
	var others [][]byte
	for args := c.Args[3:]; len(args) > 0; args = args[1:] {
		if comparison(args[0]) == 0 {
			others = append(others, args[0])
		} else if len(args) > 1 && setOption(args[1], 0, inSet) == 0 {
			args = args[1:] // a repeated comparison that kept its operand
		}
	}
	o, ok = c.parseSetOptions(others, inSet)
	o.flags, o.held = o.flags|optIfEq, true
	return o, ok
}

func delex(c *Ctx) {
	k := &c.Keys[0]
	if len(c.Args) == 2 {
		c.replyDeleted(k, c.live(k).Exists())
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
		if holds, ok := c.compareString(e, flag, c.Args[3]); ok {
			c.replyDeleted(k, holds)
		}
	}
}

func delifeq(c *Ctx) {
	k := &c.Keys[0]
	if holds, ok := c.compareString(c.Write(k), optIfEq, c.Args[2]); ok {
		c.replyDeleted(k, holds)
	}
}

// replyDeleted deletes an existing key if the condition holds, and replies 1 or 0.
func (c *Ctx) replyDeleted(k *Key, condition bool) {
	if !condition {
		c.W.Int(0)
		return
	}
	c.delete(k)
	c.Rewrite(wordDel, k.Bytes)
	c.W.Int(1)
}

func delexAccess(args [][]byte) KeyFlags {
	if len(args) > 2 && comparison(args[2]) != 0 {
		return KeyRW | KeyDelete
	}
	return KeyRM | KeyDelete
}

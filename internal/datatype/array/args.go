package array

import (
	"bytes"
	"math"
	"math/big"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

const (
	errIndex  = "ERR invalid array index"
	errSyntax = "ERR syntax error"
)

// parseUnsigned accepts what Redis does: a canonical integer that is not negative, or else what C's strtoull reads.
func parseUnsigned(arg []byte) (uint64, bool) {
	if n, ok := resp.ParseInt(arg); ok {
		return uint64(n), n >= 0
	}
	arg, _, _ = bytes.Cut(bytes.TrimLeft(arg, " \t\n\v\f\r"), []byte{0})
	arg, negative := bytes.CutPrefix(arg, []byte("-"))
	if !negative {
		arg = bytes.TrimPrefix(arg, []byte("+"))
	}
	n, err := strconv.ParseUint(string(arg), 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}

func parseIndex(arg []byte) (uint64, bool) {
	n, ok := parseUnsigned(arg)
	return n, ok && n <= maxIndex
}

// The functions that take a Ctx reply an error if they report false.

func indexArg(c *core.Ctx, arg []byte) (uint64, bool) {
	n, ok := parseIndex(arg)
	if !ok {
		c.W.Error(errIndex)
	}
	return n, ok
}

// checkIndexes checks every step-th argument after the key.
func checkIndexes(c *core.Ctx, step int) bool {
	for i := 2; i < len(c.Args); i += step {
		if _, ok := indexArg(c, c.Args[i]); !ok {
			return false
		}
	}
	return true
}

// spanArg parses the two arguments after the key.
func spanArg(c *core.Ctx) (s span, ok bool) {
	start, ok := indexArg(c, c.Args[2])
	if !ok {
		return s, false
	}
	end, ok := indexArg(c, c.Args[3])
	return spanOf(start, end), ok
}

func limitArg(c *core.Ctx, arg []byte) (n int64, ok bool) {
	switch n, ok = resp.ParseInt(arg); {
	case !ok:
		c.W.Error("ERR value is not an integer or out of range")
	case n <= 0:
		c.W.Error("ERR LIMIT must be positive")
	}
	return n, ok && n > 0
}

func wrongArity(c *core.Ctx) {
	c.W.Error("ERR wrong number of arguments for '" + c.Spec.Name + "' command")
}

// is reports whether arg is a keyword, which has only lower-case letters.
func is(arg []byte, keyword string) bool {
	if len(arg) != len(keyword) {
		return false
	}
	for i, c := range arg {
		if c|0x20 != keyword[i] {
			return false
		}
	}
	return true
}

// replyUnsigned replies a big number if n is beyond the integers of RESP.
func replyUnsigned(w *resp.Writer, n uint64) {
	if n <= math.MaxInt64 {
		w.Int(int64(n))
	} else {
		w.BigNumber(new(big.Int).SetUint64(n))
	}
}

package vectorset

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"

	"clusternode/resp"
)

const errVector = "ERR invalid vector specification"

func errDimension(got int, s *set) string {
	return fmt.Sprintf("ERR Vector dimension mismatch - got %d but set has %d", got, s.dim)
}

func errInputDimension(got int, s *set) string {
	return fmt.Sprintf("ERR Input dimension mismatch for projection - got %d but projection expects %d", got, s.inputDim)
}

func is(arg []byte, word string) bool {
	return len(arg) == len(word) && bytes.EqualFold(arg, []byte(word))
}

func intBetween(arg []byte, low, high int) (int, bool) {
	n, ok := resp.ParseInt(arg)
	return int(n), ok && n >= int64(low) && n <= int64(high)
}

func parseDouble(arg []byte) (float64, bool) {
	f, err := strconv.ParseFloat(string(arg), 64)
	return f, err == nil && !math.IsNaN(f) && bytes.IndexByte(arg, '_') < 0
}

// vectorArgs is a vector as a command has it: FP32 and a blob, or VALUES, a count and that many numbers.
type vectorArgs struct {
	dim    int
	blob   []byte
	values [][]byte
}

// cutVector returns the vector at the start of args, and the arguments after it.
func cutVector(args [][]byte) (v vectorArgs, rest [][]byte, ok bool) {
	switch {
	case len(args) < 2:
	case is(args[0], "FP32"):
		v = vectorArgs{dim: len(args[1]) / 4, blob: args[1]}
		return v, args[2:], len(v.blob)%4 == 0 && v.dim >= 1 && v.dim <= maxDim
	case is(args[0], "VALUES"):
		if n, ok := intBetween(args[1], 1, min(maxDim, len(args)-2)); ok {
			return vectorArgs{dim: n, values: args[2 : 2+n]}, args[2+n:], true
		}
	}
	return v, nil, false
}

// floats returns nil if a component is not a number.
func (v vectorArgs) floats() []float32 {
	x := make([]float32, v.dim)
	for i := range len(v.blob) / 4 {
		x[i] = math.Float32frombits(binary.LittleEndian.Uint32(v.blob[4*i:]))
	}
	for i, arg := range v.values {
		f, ok := parseDouble(arg)
		if !ok {
			return nil
		}
		x[i] = float32(f)
	}
	return x
}

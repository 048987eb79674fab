package vecmath

import "unsafe"

// Element is the type of a vector's components.
type Element uint8

// The element types. Vectors of integers have at most 32,768 components, so that sums fit in 32 bits.
const (
	Float32 Element = iota
	Float64
	Float16
	BFloat16
	Int8
	Uint8
)

// A Kernel compares vectors. Sums of floats have single precision, except for Float64.
type Kernel struct {
	One func(a, b unsafe.Pointer, size int) float64
	// Four has the same results as four calls of One. It is faster, because its cache misses overlap.
	Four func(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)
}

func kernelOf(one func(a, b unsafe.Pointer, size int) float64) Kernel {
	return Kernel{one, func(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64) {
		return one(a, b0, size), one(a, b1, size), one(a, b2, size), one(a, b3, size)
	}}
}

// Kernels are the kernels of one element type.
type Kernels struct {
	Dot       Kernel
	SquaredL2 Kernel
}

func (e Element) portable() Kernels {
	switch e {
	case Float32:
		return Kernels{kernelOf(products[float32, float32]), kernelOf(squares[float32, float32])}
	case Float64:
		return Kernels{kernelOf(products[float64, float64]), kernelOf(squares[float64, float64])}
	case Int8:
		return Kernels{kernelOf(products[int8, int32]), kernelOf(squares[int8, int32])}
	case Uint8:
		return Kernels{kernelOf(products[uint8, int32]), kernelOf(squares[uint8, int32])}
	}
	return Kernels{kernelOf(e.halfProducts), kernelOf(e.halfSquares)}
}

type number interface {
	float32 | float64 | int8 | uint8 | int32
}

func products[E, Sum number](a, b unsafe.Pointer, size int) float64 {
	var s0, s1, s2, s3 Sum
	for at := 0; at < size; at += 4 * int(unsafe.Sizeof(E(0))) {
		x, y := (*[4]E)(unsafe.Add(a, at)), (*[4]E)(unsafe.Add(b, at))
		s0 += Sum(x[0]) * Sum(y[0])
		s1 += Sum(x[1]) * Sum(y[1])
		s2 += Sum(x[2]) * Sum(y[2])
		s3 += Sum(x[3]) * Sum(y[3])
	}
	return float64((s0 + s1) + (s2 + s3))
}

func squares[E, Sum number](a, b unsafe.Pointer, size int) float64 {
	var s0, s1, s2, s3 Sum
	for at := 0; at < size; at += 4 * int(unsafe.Sizeof(E(0))) {
		x, y := (*[4]E)(unsafe.Add(a, at)), (*[4]E)(unsafe.Add(b, at))
		d0, d1 := Sum(x[0])-Sum(y[0]), Sum(x[1])-Sum(y[1])
		d2, d3 := Sum(x[2])-Sum(y[2]), Sum(x[3])-Sum(y[3])
		s0 += d0 * d0
		s1 += d1 * d1
		s2 += d2 * d2
		s3 += d3 * d3
	}
	return float64((s0 + s1) + (s2 + s3))
}

// half reads a component of 16 bits.
func (e Element) half(vector unsafe.Pointer, at int) float32 {
	h := *(*uint16)(unsafe.Add(vector, at))
	if e == Float16 {
		return fromFloat16(h)
	}
	return fromBFloat16(h)
}

func (e Element) halfProducts(a, b unsafe.Pointer, size int) float64 {
	var sum float32
	for at := 0; at < size; at += 2 {
		sum += e.half(a, at) * e.half(b, at)
	}
	return float64(sum)
}

func (e Element) halfSquares(a, b unsafe.Pointer, size int) float64 {
	var sum float32
	for at := 0; at < size; at += 2 {
		d := e.half(a, at) - e.half(b, at)
		sum += d * d
	}
	return float64(sum)
}

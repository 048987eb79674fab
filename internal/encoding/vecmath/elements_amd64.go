//go:build !purego

package vecmath

import "unsafe"

// Kernels returns the fastest kernels that the processor supports.
func (e Element) Kernels() Kernels {
	if !hasSIMD { // every processor with AVX2 and FMA also has F16C
		return e.portable()
	}
	return [...]Kernels{
		Float32:  {productsFloat32, squaresFloat32},
		Float64:  {productsFloat64, squaresFloat64},
		Float16:  {productsFloat16, squaresFloat16},
		BFloat16: {productsBFloat16, squaresBFloat16},
		Int8:     {productsInt8, squaresInt8},
		Uint8:    {productsUint8, squaresUint8},
	}[e]
}

//go:noescape
func productsFloat32(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresFloat32(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func productsFloat64(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresFloat64(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func productsFloat16(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresFloat16(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func productsBFloat16(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresBFloat16(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func productsInt8(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresInt8(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func productsUint8(a, b, next unsafe.Pointer, size int) float64

//go:noescape
func squaresUint8(a, b, next unsafe.Pointer, size int) float64

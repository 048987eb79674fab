//go:build !purego

package vecmath

import "unsafe"

// Kernels returns the fastest kernels that the processor supports.
func (e Element) Kernels() Kernels {
	if !hasSIMD { // every processor with AVX2 and FMA also has F16C
		return e.portable()
	}
	return [...]Kernels{
		Float32:  {Kernel{productsFloat32, productsFloat32x4}, Kernel{squaresFloat32, squaresFloat32x4}},
		Float64:  {Kernel{productsFloat64, productsFloat64x4}, Kernel{squaresFloat64, squaresFloat64x4}},
		Float16:  {Kernel{productsFloat16, productsFloat16x4}, Kernel{squaresFloat16, squaresFloat16x4}},
		BFloat16: {Kernel{productsBFloat16, productsBFloat16x4}, Kernel{squaresBFloat16, squaresBFloat16x4}},
		Int8:     {Kernel{productsInt8, productsInt8x4}, Kernel{squaresInt8, squaresInt8x4}},
		Uint8:    {Kernel{productsUint8, productsUint8x4}, Kernel{squaresUint8, squaresUint8x4}},
	}[e]
}

func productsFloat32(a, b unsafe.Pointer, size int) float64
func productsFloat32x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresFloat32(a, b unsafe.Pointer, size int) float64
func squaresFloat32x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func productsFloat64(a, b unsafe.Pointer, size int) float64
func productsFloat64x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresFloat64(a, b unsafe.Pointer, size int) float64
func squaresFloat64x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func productsFloat16(a, b unsafe.Pointer, size int) float64
func productsFloat16x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresFloat16(a, b unsafe.Pointer, size int) float64
func squaresFloat16x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func productsBFloat16(a, b unsafe.Pointer, size int) float64
func productsBFloat16x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresBFloat16(a, b unsafe.Pointer, size int) float64
func squaresBFloat16x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func productsInt8(a, b unsafe.Pointer, size int) float64
func productsInt8x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresInt8(a, b unsafe.Pointer, size int) float64
func squaresInt8x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func productsUint8(a, b unsafe.Pointer, size int) float64
func productsUint8x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

func squaresUint8(a, b unsafe.Pointer, size int) float64
func squaresUint8x4(a, b0, b1, b2, b3 unsafe.Pointer, size int) (r0, r1, r2, r3 float64)

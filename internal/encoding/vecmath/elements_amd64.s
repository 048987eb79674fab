//go:build !purego

#include "textflag.h"

// A kernel combines three macros. LOAD widens the elements in width bytes to one register. STEP adds
// the terms of Y14 and Y15 to a sum, and keeps Y15. SUM adds two sums up, into X14.
// ONE and FOUR add in the same order, so their results are identical.

#define LOAD_PLAIN(from, to) VMOVUPS from, to
#define LOAD_FLOAT16(from, to) VCVTPH2PS from, to
#define LOAD_BFLOAT16(from, to) VPMOVZXWD from, to; VPSLLD $16, to, to
#define LOAD_INT8(from, to) VPMOVSXBW from, to
#define LOAD_UINT8(from, to) VPMOVZXBW from, to

#define PRODUCT_SINGLE(sum) VFMADD231PS Y14, Y15, sum
#define PRODUCT_DOUBLE(sum) VFMADD231PD Y14, Y15, sum
#define PRODUCT_INTEGER(sum) VPMADDWD Y14, Y15, Y14; VPADDD Y14, sum, sum
#define SQUARE_SINGLE(sum) VSUBPS Y14, Y15, Y14; VFMADD231PS Y14, Y14, sum
#define SQUARE_DOUBLE(sum) VSUBPD Y14, Y15, Y14; VFMADD231PD Y14, Y14, sum
#define SQUARE_INTEGER(sum) VPSUBW Y14, Y15, Y14; VPMADDWD Y14, Y14, Y14; VPADDD Y14, sum, sum

#define FOLD(ADD, even, odd) ADD even, odd, Y14; VEXTRACTF128 $1, Y14, X15; ADD X15, X14, X14
#define SUM_SINGLE(even, odd) FOLD(VADDPS, even, odd); VHADDPS X14, X14, X14; VHADDPS X14, X14, X14; VCVTSS2SD X14, X14, X14
#define SUM_DOUBLE(even, odd) FOLD(VADDPD, even, odd); VHADDPD X14, X14, X14
#define SUM_INTEGER(even, odd) FOLD(VPADDD, even, odd); VPHADDD X14, X14, X14; VPHADDD X14, X14, X14; VCVTDQ2PD X14, X14

#define ZERO(even, odd) VXORPS even, even, even; VXORPS odd, odd, odd

#define TERMS1(LOAD, STEP, at, s0, s1, s2, s3) \
	LOAD(at(SI)(AX*1), Y15)                    \
	LOAD(at(R8)(AX*1), Y14); STEP(s0)

#define TERMS4(LOAD, STEP, at, s0, s1, s2, s3) \
	TERMS1(LOAD, STEP, at, s0, s1, s2, s3)     \
	LOAD(at(R9)(AX*1), Y14); STEP(s1)          \
	LOAD(at(R10)(AX*1), Y14); STEP(s2)         \
	LOAD(at(R11)(AX*1), Y14); STEP(s3)

#define ALL_TERMS(TERMS, LOAD, STEP, width)  \
	MOVQ a+0(FP), SI                         \
	XORL AX, AX                              \
	SUBQ $width, CX                          \
	JZ last                                  \
	PCALIGN $32                              \
pair:                                        \
	TERMS(LOAD, STEP, 0, Y0, Y2, Y4, Y6)     \
	TERMS(LOAD, STEP, width, Y1, Y3, Y5, Y7) \
	ADDQ $(2*width), AX                      \
	CMPQ AX, CX                              \
	JB pair                                  \
	JA done                                  \
last:                                        \
	TERMS(LOAD, STEP, 0, Y0, Y2, Y4, Y6)     \
done:

#define ONE(LOAD, STEP, SUM, width)      \
	MOVQ b+8(FP), R8                     \
	MOVQ size+16(FP), CX                 \
	ZERO(Y0, Y1)                         \
	ALL_TERMS(TERMS1, LOAD, STEP, width) \
	SUM(Y0, Y1)                          \
	VZEROUPPER

#define FOUR(LOAD, STEP, SUM, width)     \
	MOVQ b0+8(FP), R8                    \
	MOVQ b1+16(FP), R9                   \
	MOVQ b2+24(FP), R10                  \
	MOVQ b3+32(FP), R11                  \
	MOVQ size+40(FP), CX                 \
	ZERO(Y0, Y1); ZERO(Y2, Y3)           \
	ZERO(Y4, Y5); ZERO(Y6, Y7)           \
	ALL_TERMS(TERMS4, LOAD, STEP, width) \
	SUM(Y0, Y1); VMOVSD X14, r0+48(FP)   \
	SUM(Y2, Y3); VMOVSD X14, r1+56(FP)   \
	SUM(Y4, Y5); VMOVSD X14, r2+64(FP)   \
	SUM(Y6, Y7); VMOVSD X14, r3+72(FP)   \
	VZEROUPPER

TEXT ·productsFloat32(SB), NOSPLIT, $0-32
	ONE(LOAD_PLAIN, PRODUCT_SINGLE, SUM_SINGLE, 32)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsFloat32x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_PLAIN, PRODUCT_SINGLE, SUM_SINGLE, 32)
	RET

TEXT ·squaresFloat32(SB), NOSPLIT, $0-32
	ONE(LOAD_PLAIN, SQUARE_SINGLE, SUM_SINGLE, 32)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresFloat32x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_PLAIN, SQUARE_SINGLE, SUM_SINGLE, 32)
	RET

TEXT ·productsFloat64(SB), NOSPLIT, $0-32
	ONE(LOAD_PLAIN, PRODUCT_DOUBLE, SUM_DOUBLE, 32)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsFloat64x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_PLAIN, PRODUCT_DOUBLE, SUM_DOUBLE, 32)
	RET

TEXT ·squaresFloat64(SB), NOSPLIT, $0-32
	ONE(LOAD_PLAIN, SQUARE_DOUBLE, SUM_DOUBLE, 32)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresFloat64x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_PLAIN, SQUARE_DOUBLE, SUM_DOUBLE, 32)
	RET

TEXT ·productsFloat16(SB), NOSPLIT, $0-32
	ONE(LOAD_FLOAT16, PRODUCT_SINGLE, SUM_SINGLE, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsFloat16x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_FLOAT16, PRODUCT_SINGLE, SUM_SINGLE, 16)
	RET

TEXT ·squaresFloat16(SB), NOSPLIT, $0-32
	ONE(LOAD_FLOAT16, SQUARE_SINGLE, SUM_SINGLE, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresFloat16x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_FLOAT16, SQUARE_SINGLE, SUM_SINGLE, 16)
	RET

TEXT ·productsBFloat16(SB), NOSPLIT, $0-32
	ONE(LOAD_BFLOAT16, PRODUCT_SINGLE, SUM_SINGLE, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsBFloat16x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_BFLOAT16, PRODUCT_SINGLE, SUM_SINGLE, 16)
	RET

TEXT ·squaresBFloat16(SB), NOSPLIT, $0-32
	ONE(LOAD_BFLOAT16, SQUARE_SINGLE, SUM_SINGLE, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresBFloat16x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_BFLOAT16, SQUARE_SINGLE, SUM_SINGLE, 16)
	RET

TEXT ·productsInt8(SB), NOSPLIT, $0-32
	ONE(LOAD_INT8, PRODUCT_INTEGER, SUM_INTEGER, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsInt8x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_INT8, PRODUCT_INTEGER, SUM_INTEGER, 16)
	RET

TEXT ·squaresInt8(SB), NOSPLIT, $0-32
	ONE(LOAD_INT8, SQUARE_INTEGER, SUM_INTEGER, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresInt8x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_INT8, SQUARE_INTEGER, SUM_INTEGER, 16)
	RET

TEXT ·productsUint8(SB), NOSPLIT, $0-32
	ONE(LOAD_UINT8, PRODUCT_INTEGER, SUM_INTEGER, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·productsUint8x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_UINT8, PRODUCT_INTEGER, SUM_INTEGER, 16)
	RET

TEXT ·squaresUint8(SB), NOSPLIT, $0-32
	ONE(LOAD_UINT8, SQUARE_INTEGER, SUM_INTEGER, 16)
	MOVSD X14, ret+24(FP)
	RET

TEXT ·squaresUint8x4(SB), NOSPLIT, $0-80
	FOUR(LOAD_UINT8, SQUARE_INTEGER, SUM_INTEGER, 16)
	RET

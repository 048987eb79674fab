//go:build !purego

#include "textflag.h"

// A kernel combines four macros. LOAD widens the elements at an address to one register. STEP adds
// the terms of Y4 and Y5 to a sum. BLOCK does both for 32 bytes. SUM adds Y0 to Y3 up, into X0.

#define LOAD_PLAIN(from, to) VMOVUPS from, to
#define LOAD_FLOAT16(from, to) VCVTPH2PS from, to
#define LOAD_BFLOAT16(from, to) VPMOVZXWD from, to; VPSLLD $16, to, to
#define LOAD_INT8(from, to) VPMOVSXBW from, to
#define LOAD_UINT8(from, to) VPMOVZXBW from, to

#define PRODUCT_SINGLE(sum) VFMADD231PS Y4, Y5, sum
#define PRODUCT_DOUBLE(sum) VFMADD231PD Y4, Y5, sum
#define PRODUCT_INTEGER(sum) VPMADDWD Y4, Y5, Y4; VPADDD Y4, sum, sum
#define SQUARE_SINGLE(sum) VSUBPS Y4, Y5, Y4; VFMADD231PS Y4, Y4, sum
#define SQUARE_DOUBLE(sum) VSUBPD Y4, Y5, Y4; VFMADD231PD Y4, Y4, sum
#define SQUARE_INTEGER(sum) VPSUBW Y4, Y5, Y4; VPMADDWD Y4, Y4, Y4; VPADDD Y4, sum, sum

#define WHOLE(LOAD, STEP, at, sum) LOAD(at(SI), Y4); LOAD(at(DI), Y5); STEP(sum)
#define HALVES(LOAD, STEP, at, sum) WHOLE(LOAD, STEP, at, sum); WHOLE(LOAD, STEP, (at+16), sum)

#define FOLD(ADD) ADD Y1, Y0, Y0; ADD Y3, Y2, Y2; ADD Y2, Y0, Y0; VEXTRACTF128 $1, Y0, X1; ADD X1, X0, X0
#define SUM_SINGLE FOLD(VADDPS); VHADDPS X0, X0, X0; VHADDPS X0, X0, X0; VCVTSS2SD X0, X0, X0
#define SUM_DOUBLE FOLD(VADDPD); VHADDPD X0, X0, X0
#define SUM_INTEGER FOLD(VPADDD); VPHADDD X0, X0, X0; VPHADDD X0, X0, X0; VCVTDQ2PD X0, X0

#define KERNEL(BLOCK, LOAD, STEP, SUM) \
	MOVQ a+0(FP), SI            \
	MOVQ b+8(FP), DI            \
	MOVQ next+16(FP), DX        \
	MOVQ size+24(FP), CX        \
	VXORPS Y0, Y0, Y0           \
	VXORPS Y1, Y1, Y1           \
	VXORPS Y2, Y2, Y2           \
	VXORPS Y3, Y3, Y3           \
	JMP check                   \
	PCALIGN $32                 \
four:                        \
	PREFETCHT0 (DX)             \
	PREFETCHT0 64(DX)           \
	BLOCK(LOAD, STEP, 0, Y0)    \
	BLOCK(LOAD, STEP, 32, Y1)   \
	BLOCK(LOAD, STEP, 64, Y2)   \
	BLOCK(LOAD, STEP, 96, Y3)   \
	ADDQ $128, SI               \
	ADDQ $128, DI               \
	ADDQ $128, DX               \
	SUBQ $128, CX               \
check:                       \
	CMPQ CX, $128               \
	JAE four                    \
one:                         \
	TESTQ CX, CX                \
	JZ done                     \
	BLOCK(LOAD, STEP, 0, Y0)    \
	ADDQ $32, SI                \
	ADDQ $32, DI                \
	SUBQ $32, CX                \
	JMP one                     \
done:                        \
	SUM                         \
	VZEROUPPER

TEXT ·productsFloat32(SB), NOSPLIT, $0-40
	KERNEL(WHOLE, LOAD_PLAIN, PRODUCT_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresFloat32(SB), NOSPLIT, $0-40
	KERNEL(WHOLE, LOAD_PLAIN, SQUARE_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·productsFloat64(SB), NOSPLIT, $0-40
	KERNEL(WHOLE, LOAD_PLAIN, PRODUCT_DOUBLE, SUM_DOUBLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresFloat64(SB), NOSPLIT, $0-40
	KERNEL(WHOLE, LOAD_PLAIN, SQUARE_DOUBLE, SUM_DOUBLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·productsFloat16(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_FLOAT16, PRODUCT_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresFloat16(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_FLOAT16, SQUARE_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·productsBFloat16(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_BFLOAT16, PRODUCT_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresBFloat16(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_BFLOAT16, SQUARE_SINGLE, SUM_SINGLE)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·productsInt8(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_INT8, PRODUCT_INTEGER, SUM_INTEGER)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresInt8(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_INT8, SQUARE_INTEGER, SUM_INTEGER)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·productsUint8(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_UINT8, PRODUCT_INTEGER, SUM_INTEGER)
	MOVSD X0, ret+32(FP)
	RET

TEXT ·squaresUint8(SB), NOSPLIT, $0-40
	KERNEL(HALVES, LOAD_UINT8, SQUARE_INTEGER, SUM_INTEGER)
	MOVSD X0, ret+32(FP)
	RET

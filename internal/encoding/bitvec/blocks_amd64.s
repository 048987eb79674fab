//go:build !purego

#include "textflag.h"

// COMBINE stores OP of the bytes at DX and SI to DI, for CX bytes.
#define COMBINE(OP) \
	XORQ    AX, AX                \
loop:                             \
	VMOVDQU (DX)(AX*1), Y0        \
	VMOVDQU 32(DX)(AX*1), Y1      \
	OP      (SI)(AX*1), Y0, Y0    \
	OP      32(SI)(AX*1), Y1, Y1  \
	VMOVDQU Y0, (DI)(AX*1)        \
	VMOVDQU Y1, 32(DI)(AX*1)      \
	ADDQ    $64, AX               \
	CMPQ    AX, CX                \
	JB      loop                  \
	VZEROUPPER

// func andAVX2(dst, a, b *byte, n int)
TEXT ·andAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DX
	MOVQ n+24(FP), CX
	COMBINE(VPAND)
	RET

// func orAVX2(dst, a, b *byte, n int)
TEXT ·orAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DX
	MOVQ n+24(FP), CX
	COMBINE(VPOR)
	RET

// func andNotAVX2(dst, a, b *byte, n int)
TEXT ·andNotAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DX
	MOVQ n+24(FP), CX
	COMBINE(VPANDN)
	RET

// func notAVX2(dst, a *byte, n int)
TEXT ·notAVX2(SB), NOSPLIT, $0-24
	MOVQ     dst+0(FP), DI
	MOVQ     a+8(FP), SI
	MOVQ     n+16(FP), CX
	VPCMPEQB Y2, Y2, Y2
	XORQ     AX, AX

loop:
	VPXOR   (SI)(AX*1), Y2, Y0
	VPXOR   32(SI)(AX*1), Y2, Y1
	VMOVDQU Y0, (DI)(AX*1)
	VMOVDQU Y1, 32(DI)(AX*1)
	ADDQ    $64, AX
	CMPQ    AX, CX
	JB      loop
	VZEROUPPER
	RET

// The number of set bits in each value of four bits, and the mask of four bits.
DATA  nibbles<>+0(SB)/8, $0x0302020102010100
DATA  nibbles<>+8(SB)/8, $0x0403030203020201
DATA  nibbles<>+16(SB)/8, $0x0f0f0f0f0f0f0f0f
GLOBL nibbles<>(SB), RODATA|NOPTR, $24

// ONES replaces each byte of v with the number of its set bits.
#define ONES(v) \
	VPSRLW  $4, v, Y2  \
	VPAND   Y6, v, v   \
	VPAND   Y6, Y2, Y2 \
	VPSHUFB v, Y7, v   \
	VPSHUFB Y2, Y7, Y2 \
	VPADDB  Y2, v, v

// func countAVX2(p *byte, n int) int64
TEXT ·countAVX2(SB), NOSPLIT, $0-24
	MOVQ           p+0(FP), SI
	MOVQ           n+8(FP), CX
	VBROADCASTI128 nibbles<>+0(SB), Y7
	VPBROADCASTQ   nibbles<>+16(SB), Y6
	VPXOR          Y5, Y5, Y5           // zero
	VPXOR          Y4, Y4, Y4           // four sums

loop:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y1
	ONES(Y0)
	ONES(Y1)
	VPADDB  Y1, Y0, Y0
	VPSADBW Y5, Y0, Y0
	VPADDQ  Y0, Y4, Y4
	ADDQ    $64, SI
	SUBQ    $64, CX
	JNZ     loop

	VEXTRACTI128 $1, Y4, X0
	VPADDQ       X0, X4, X4
	VPSRLDQ      $8, X4, X0
	VPADDQ       X0, X4, X4
	VMOVQ        X4, AX
	VZEROUPPER
	MOVQ         AX, ret+16(FP)
	RET

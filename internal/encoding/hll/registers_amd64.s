//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// spread moves each three bytes from offset 4 on into a 32-bit lane.
DATA  spread<>+0(SB)/8, $0x8009080780060504
DATA  spread<>+8(SB)/8, $0x800f0e0d800c0b0a
GLOBL spread<>(SB), RODATA|NOPTR, $16

// gather moves the low three bytes of each 32-bit lane to the front.
DATA  gather<>+0(SB)/8, $0x0908060504020100
DATA  gather<>+8(SB)/8, $0x808080800e0d0c0a
GLOBL gather<>(SB), RODATA|NOPTR, $16

// SPLAT sets each 32-bit lane of y, whose low half is x, to a constant.
#define SPLAT(value, x, y) \
	MOVL         $value, AX \
	VMOVD        AX, x      \
	VPBROADCASTD x, y

// func mergeAVX2(registers *[Registers]byte, b *[DenseSize]byte)
TEXT ·mergeAVX2(SB), NOSPLIT, $0-16
	MOVQ           registers+0(FP), DI
	MOVQ           b+8(FP), SI
	VBROADCASTI128 spread<>(SB), Y7
	SPLAT(0x00000fff, X3, Y3)
	SPLAT(0x0fff0000, X4, Y4)
	SPLAT(0x003f003f, X5, Y5)
	SPLAT(0x3f003f00, X6, Y6)
	MOVQ           $(const_Registers/32), CX

loop:
	// Each load ends with its 12 bytes, so the last one stays inside b.
	VMOVDQU     (const_HeaderSize-4)(SI), X0
	VINSERTI128 $1, (const_HeaderSize+8)(SI), Y0, Y0
	VPSHUFB     Y7, Y0, Y0
	VPSLLD      $4, Y0, Y1
	VPAND       Y3, Y0, Y0
	VPAND       Y4, Y1, Y1
	VPOR        Y1, Y0, Y0
	VPSLLD      $2, Y0, Y1
	VPAND       Y5, Y0, Y0
	VPAND       Y6, Y1, Y1
	VPOR        Y1, Y0, Y0
	VPMAXUB     (DI), Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        $24, SI
	ADDQ        $32, DI
	DECQ        CX
	JNZ         loop
	VZEROUPPER
	RET

// func packAVX2(b *[DenseSize]byte, registers *[Registers]byte)
TEXT ·packAVX2(SB), NOSPLIT, $0-16
	MOVQ           b+0(FP), DI
	MOVQ           registers+8(FP), SI
	VBROADCASTI128 gather<>(SB), Y7
	SPLAT(0x40014001, X5, Y5)           // byte factors 1 and 1<<6
	SPLAT(0x10000001, X6, Y6)           // word factors 1 and 1<<12
	MOVQ           $(const_Registers/32), CX

loop:
	VMOVDQU      (SI), Y0
	VPMADDUBSW   Y5, Y0, Y0
	VPMADDWD     Y6, Y0, Y0
	VPSHUFB      Y7, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VMOVDQU      X0, const_HeaderSize(DI)
	VMOVQ        X1, (const_HeaderSize+12)(DI)
	VPEXTRD      $2, X1, (const_HeaderSize+20)(DI)
	ADDQ         $32, SI
	ADDQ         $24, DI
	DECQ         CX
	JNZ          loop
	VZEROUPPER
	RET

// COUNT adds 1 to each byte of sums where the register equals the value in Y7.
#define COUNT(offset, sums) \
	VPCMPEQB offset(SI), Y7, Y0 \
	VPSUBB   Y0, sums, sums

// func countEqualAVX2(registers *[Registers]byte, v int) int
TEXT ·countEqualAVX2(SB), NOSPLIT, $0-24
	MOVQ         registers+0(FP), SI
	MOVQ         v+8(FP), AX
	VMOVQ        AX, X7
	VPBROADCASTB X7, Y7
	VPXOR        Y1, Y1, Y1
	VPXOR        Y2, Y2, Y2
	VPXOR        Y3, Y3, Y3
	VPXOR        Y4, Y4, Y4
	MOVQ         $(const_Registers/128), CX // 128 rounds cannot overflow a byte

loop:
	COUNT(0, Y1)
	COUNT(32, Y2)
	COUNT(64, Y3)
	COUNT(96, Y4)
	ADDQ $128, SI
	DECQ CX
	JNZ  loop

	VPXOR        Y0, Y0, Y0
	VPSADBW      Y0, Y1, Y1
	VPSADBW      Y0, Y2, Y2
	VPSADBW      Y0, Y3, Y3
	VPSADBW      Y0, Y4, Y4
	VPADDQ       Y2, Y1, Y1
	VPADDQ       Y4, Y3, Y3
	VPADDQ       Y3, Y1, Y1
	VEXTRACTI128 $1, Y1, X0
	VPADDQ       X0, X1, X1
	VPSRLDQ      $8, X1, X0
	VPADDQ       X0, X1, X1
	VMOVQ        X1, AX
	VZEROUPPER
	MOVQ         AX, ret+16(FP)
	RET

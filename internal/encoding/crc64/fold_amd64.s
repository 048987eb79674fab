//go:build !purego

#include "textflag.h"

// FOLD moves acc forward by the distance of the factors in X0, and adds next.
#define FOLD(acc, next) \
	MOVOU     next, X6       \
	MOVO      acc, X5        \
	PCLMULQDQ $0x00, X0, acc \
	PCLMULQDQ $0x11, X0, X5  \
	PXOR      X6, acc        \
	PXOR      X5, acc

// func fold(rest *[16]byte, crc uint64, p []byte, factors *[4]uint64)
TEXT ·fold(SB), NOSPLIT, $0-48
	MOVQ  p_base+16(FP), SI
	MOVQ  p_len+24(FP), CX
	MOVQ  factors+40(FP), DX
	MOVQ  crc+8(FP), X0
	MOVOU (SI), X1
	MOVOU 16(SI), X2
	MOVOU 32(SI), X3
	MOVOU 48(SI), X4
	PXOR  X0, X1
	MOVOU (DX), X0

by64:
	ADDQ $64, SI
	SUBQ $64, CX
	CMPQ CX, $64
	JB   join
	FOLD(X1, (SI))
	FOLD(X2, 16(SI))
	FOLD(X3, 32(SI))
	FOLD(X4, 48(SI))
	JMP  by64

join:
	MOVOU 16(DX), X0
	FOLD(X1, X2)
	FOLD(X1, X3)
	FOLD(X1, X4)

by16:
	TESTQ CX, CX
	JZ    done
	FOLD(X1, (SI))
	ADDQ  $16, SI
	SUBQ  $16, CX
	JMP   by16

done:
	MOVQ  rest+0(FP), DI
	MOVOU X1, (DI)
	RET

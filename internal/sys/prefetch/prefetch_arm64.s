#include "textflag.h"

// func Line(p unsafe.Pointer)
TEXT ·Line(SB), NOSPLIT, $0-8
	MOVD p+0(FP), R0
	PRFM (R0), PLDL1KEEP
	RET

// func Lines(p, q unsafe.Pointer)
TEXT ·Lines(SB), NOSPLIT, $0-16
	MOVD p+0(FP), R0
	MOVD q+8(FP), R1
	PRFM (R0), PLDL1KEEP
	PRFM (R1), PLDL1KEEP
	RET

// func Offsets(p unsafe.Pointer, a, b int)
TEXT ·Offsets(SB), NOSPLIT, $0-24
	MOVD p+0(FP), R0
	MOVD a+8(FP), R1
	MOVD b+16(FP), R2
	ADD  R0, R1
	ADD  R0, R2
	PRFM (R1), PLDL1KEEP
	PRFM (R2), PLDL1KEEP
	RET

#include "textflag.h"

// func Line(p unsafe.Pointer)
TEXT ·Line(SB), NOSPLIT, $0-8
	MOVQ p+0(FP), AX
	PREFETCHT0 (AX)
	RET

// func Lines(p, q unsafe.Pointer)
TEXT ·Lines(SB), NOSPLIT, $0-16
	MOVQ p+0(FP), AX
	MOVQ q+8(FP), BX
	PREFETCHT0 (AX)
	PREFETCHT0 (BX)
	RET

// func Offsets(p unsafe.Pointer, a, b int)
TEXT ·Offsets(SB), NOSPLIT, $0-24
	MOVQ p+0(FP), AX
	MOVQ a+8(FP), BX
	MOVQ b+16(FP), CX
	PREFETCHT0 (AX)(BX*1)
	PREFETCHT0 (AX)(CX*1)
	RET

#include "textflag.h"

#define CLOCK_REALTIME    0
#define SYS_clock_gettime 228

// gettime has C's calling convention: DI is the clock, and SI points to the seconds and nanoseconds.
TEXT gettime<>(SB), NOSPLIT|NOFRAME, $0
	CMPL DI, $CLOCK_REALTIME
	JEQ  date
	MOVQ ·systemClock(SB), AX
	JMP  AX

date:
	MOVL $SYS_clock_gettime, AX
	SYSCALL
	MOVQ ·shiftSeconds(SB), CX
	ADDQ CX, (SI)
	RET

// func shiftedClock() uintptr
TEXT ·shiftedClock(SB), NOSPLIT, $0-8
	LEAQ gettime<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET

// The pause binary for arm64: sleeps until SIGINT or SIGTERM, then exits with 0. It leaves no zombie children.
// After a change, run `node asm/assemble.mjs`. pause-x64.s must behave the same.

        .equ SYS_ppoll, 73
        .equ SYS_exit_group, 94
        .equ SYS_rt_sigaction, 134
        .equ SIGINT, 2
        .equ SIGTERM, 15
        .equ SIGCHLD, 17
        .equ SIG_IGN, 1
        .equ SIGSET_BYTES, 8

// rt_sigaction(signal, the struct on the stack, NULL, 8)
        .macro set_action signal
        mov     x0, #\signal
        mov     x1, sp
        mov     x2, #0
        mov     x3, #SIGSET_BYTES
        mov     x8, #SYS_rt_sigaction
        svc     #0
        .endm

        .text
start:
        // As PID 1 of a pod, the process receives only the signals that it has a handler for.
        adr     x9, exit
        stp     xzr, xzr, [sp, #-16]!           // sa_restorer, sa_mask
        stp     x9, xzr, [sp, #-16]!            // sa_handler, sa_flags
        set_action SIGINT
        set_action SIGTERM
        // When SIGCHLD is ignored, the kernel reaps the children.
        mov     x9, #SIG_IGN
        str     x9, [sp]
        set_action SIGCHLD
sleep:
        // arm64 has no pause(2). ppoll(NULL, 0, NULL, NULL) also waits for a signal.
        mov     x0, #0
        mov     x1, #0
        mov     x2, #0
        mov     x3, #0
        mov     x8, #SYS_ppoll
        svc     #0
        b       sleep

exit:
        mov     x0, #0
        mov     x8, #SYS_exit_group
        svc     #0

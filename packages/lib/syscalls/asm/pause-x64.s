# The pause binary for x86-64: sleeps until SIGINT or SIGTERM, then exits with 0. It leaves no zombie children.
# After a change, run `node asm/assemble.mjs`. pause-arm64.s must behave the same.
        .intel_syntax noprefix

        .equ SYS_rt_sigaction, 13
        .equ SYS_pause, 34
        .equ SYS_exit_group, 231
        .equ SIGINT, 2
        .equ SIGTERM, 15
        .equ SIGCHLD, 17
        .equ SIG_IGN, 1
        .equ SA_RESTORER, 0x04000000
        .equ SIGSET_BYTES, 8

# rt_sigaction(signal, the struct on the stack, NULL, 8)
        .macro set_action signal
        mov     eax, SYS_rt_sigaction
        mov     edi, \signal
        mov     rsi, rsp
        xor     edx, edx
        mov     r10d, SIGSET_BYTES
        syscall
        .endm

        .text
start:
        # As PID 1 of a pod, the process receives only the signals that it has a handler for.
        lea     rax, [rip + exit]
        push    0                               # sa_mask
        push    rax                             # sa_restorer: x86-64 requires one, but the handler never returns
        push    SA_RESTORER                     # sa_flags
        push    rax                             # sa_handler
        set_action SIGINT
        set_action SIGTERM
        # When SIGCHLD is ignored, the kernel reaps the children.
        mov     qword ptr [rsp], SIG_IGN
        set_action SIGCHLD
sleep:
        mov     eax, SYS_pause
        syscall
        jmp     sleep

exit:
        mov     eax, SYS_exit_group
        xor     edi, edi
        syscall

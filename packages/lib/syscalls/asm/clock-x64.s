# Replacements for the vDSO's clock functions, which add an offset to the kernel's result. ../src/faults/vdso.ts installs them.
        .intel_syntax noprefix
        .equ SYS_clock_gettime, 228
        .equ CLOCKS, 10
        .equ SECOND_NS, 1000000000

        .text
# Filled in by vdso.ts, which also knows the offsets of the functions.
offsets:        .skip 16 * CLOCKS               # a timespec for each clock ID

        .org 160
clock_gettime:                                  # (edi: clock, rsi: timespec)
        mov     eax, SYS_clock_gettime
        syscall
        test    rax, rax
        jne     done
        cmp     edi, CLOCKS
        jae     done
        shl     edi, 4
        lea     rdx, [rip + offsets]
        mov     rcx, [rdx + rdi]
        mov     rdx, [rdx + rdi + 8]
        add     rdx, [rsi + 8]
        cmp     rdx, SECOND_NS
        jb      store
        sub     rdx, SECOND_NS
        inc     rcx
store:
        add     [rsi], rcx
        mov     [rsi + 8], rdx
done:
        ret

        .org 240
gettimeofday:                                   # (rdi: timeval or null, rsi: timezone or null)
        xor     eax, eax
        test    rsi, rsi
        je      no_zone
        mov     [rsi], rax
no_zone:
        test    rdi, rdi
        je      done
        mov     rsi, rdi
        xor     edi, edi
        call    clock_gettime
        mov     eax, [rsi + 8]
        xor     edx, edx
        mov     ecx, 1000
        div     ecx
        mov     [rsi + 8], rax
        xor     eax, eax
        ret

        .org 288
time:                                           # (rdi: time_t or null)
        push    rdi
        sub     rsp, 16
        mov     rsi, rsp
        xor     edi, edi
        call    clock_gettime
        pop     rax
        pop     rdx
        pop     rdi
        test    rdi, rdi
        je      done
        mov     [rdi], rax
        ret

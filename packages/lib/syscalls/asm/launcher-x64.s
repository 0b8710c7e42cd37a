# The launcher for x86-64: `launcher FILE` maps FILE at a fixed address and interprets its records (../src/program.ts).
# After a change, run `node asm/assemble.mjs`. launcher-arm64.s must behave the same.
#
# Registers: rbx = the current record, r13 = the address of the mapped file.
# System calls take their number in rax and their arguments in rdi, rsi, rdx, r10, r8, r9, and overwrite rcx and r11.
        .intel_syntax noprefix

        .equ SYS_close, 3
        .equ SYS_mmap, 9
        .equ SYS_exit_group, 231
        .equ SYS_openat, 257
        .equ AT_FDCWD, -100
        .equ O_RDONLY_CLOEXEC, 0x80000
        .equ PROT_READ_WRITE, 3
        .equ MAP_PRIVATE_FIXED, 0x12
        .equ ERRNO_MAX, 4095

        .equ PROGRAM_BASE, 0x10000000           # programBase in ../src/elf.ts
        .equ PROGRAM_BYTES_MAX, 0x100000        # programBytesMax
        .equ EXIT_CANNOT_LOAD, 125
        .equ FIRST_PSEUDO, 0x1000               # lower numbers are system calls

# The file's header.
        .equ FIRST_RECORD, 0
        .equ FAILED_RECORD, 8
        .equ FAILED_RESULT, 16

# A record. Its first word is the operation's number.
        .equ ARG0, 8
        .equ ARG1, 16
        .equ ARG2, 24
        .equ ARG3, 32
        .equ ARG4, 40
        .equ ARG5, 48
        .equ ON_ERROR, 56                       # record to continue with after an error, or 0
        .equ RESULT_TO, 64                      # address that receives the result, or 0
        .equ RECORD_BYTES, 72

        .text
start:
        # fd = openat(AT_FDCWD, argv[1], O_RDONLY | O_CLOEXEC). If this fails, so does mmap.
        mov     rsi, [rsp + 16]
        mov     eax, SYS_openat
        mov     rdi, AT_FDCWD
        mov     edx, O_RDONLY_CLOEXEC
        xor     r10d, r10d
        syscall
        # mmap(base, size, read | write, private | fixed, fd, 0). A program modifies its own copy.
        mov     r8, rax
        mov     r12d, eax
        mov     eax, SYS_mmap
        mov     edi, PROGRAM_BASE
        mov     esi, PROGRAM_BYTES_MAX
        mov     edx, PROT_READ_WRITE
        mov     r10d, MAP_PRIVATE_FIXED
        xor     r9d, r9d
        syscall
        mov     r13d, PROGRAM_BASE
        cmp     rax, r13
        jne     cannot_load
        # close(fd)
        mov     eax, SYS_close
        mov     edi, r12d
        syscall
        mov     rbx, [r13 + FIRST_RECORD]

run_record:
        mov     rax, [rbx]
        cmp     rax, FIRST_PSEUDO
        jae     pseudo_operation
        mov     rdi, [rbx + ARG0]
        mov     rsi, [rbx + ARG1]
        mov     rdx, [rbx + ARG2]
        mov     r10, [rbx + ARG3]
        mov     r8, [rbx + ARG4]
        mov     r9, [rbx + ARG5]
        syscall
store_result:
        mov     rcx, [rbx + RESULT_TO]
        test    rcx, rcx
        je      check_result
        mov     [rcx], rax
check_result:
        # Results from -4095 to -1 are errors. A record without an error target ignores them.
        cmp     rax, -ERRNO_MAX
        jb      next_record
        mov     rcx, [rbx + ON_ERROR]
        test    rcx, rcx
        je      next_record
        mov     [r13 + FAILED_RECORD], rbx
        mov     [r13 + FAILED_RESULT], rax
        mov     rbx, rcx
        jmp     run_record
next_record:
        add     rbx, RECORD_BYTES
        jmp     run_record

cannot_load:
        mov     eax, SYS_exit_group
        mov     edi, EXIT_CANNOT_LOAD
        syscall

# The low four bits select the operation (`pseudo` in ../src/program.ts). Its operands are rdi, rsi and rdx.
pseudo_operation:
        and     eax, 0xf                        # sets the zero flag; mov leaves it alone
        mov     rdi, [rbx + ARG0]
        mov     rsi, [rbx + ARG1]
        mov     rdx, [rbx + ARG2]
        je      op_jump                         # 0
        dec     eax
        je      op_jump_if_equal                # 1
        dec     eax
        je      op_jump_if_equal_32             # 2
        dec     eax
        je      op_add                          # 3
        dec     eax
        je      op_copy                         # 4
        dec     eax
        je      op_set                          # 5
        dec     eax
        je      op_subtract                     # 6
op_check_32:                                    # 7: treat the int32 at rdi as the result of a system call
        movsxd  rax, dword ptr [rdi]
        jmp     store_result
op_jump:                                        # goto rdi
        mov     rbx, rdi
        jmp     run_record
op_jump_if_equal:                               # if (*rdi == rsi) goto rdx
        cmp     [rdi], rsi
        je      take_branch
        jmp     next_record
op_jump_if_equal_32:                            # the same for 32 bits
        cmp     [rdi], esi
        jne     next_record
take_branch:
        mov     rbx, rdx
        jmp     run_record
op_add:                                         # *rdi += rsi
        add     [rdi], rsi
        jmp     next_record
op_copy:                                        # *rdi = *rsi
        mov     rsi, [rsi]
op_set:                                         # *rdi = rsi
        mov     [rdi], rsi
        jmp     next_record
op_subtract:                                    # *rdi -= *rsi
        mov     rsi, [rsi]
        sub     [rdi], rsi
        jmp     next_record

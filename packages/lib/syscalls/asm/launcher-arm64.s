// The launcher for arm64: `launcher FILE` maps FILE at a fixed address and interprets its records (../src/program.ts).
// After a change, run `node asm/assemble.mjs`. launcher-x64.s must behave the same.
//
// Registers: x19 = the current record, x21 = the address of the mapped file, x9 = scratch.
// System calls take their number in x8 and their arguments in x0 to x5, and return in x0.

        .equ SYS_openat, 56
        .equ SYS_close, 57
        .equ SYS_exit_group, 94
        .equ SYS_mmap, 222
        .equ AT_FDCWD, -100
        .equ O_RDONLY_CLOEXEC, 0x80000
        .equ PROT_READ_WRITE, 3
        .equ MAP_PRIVATE_FIXED, 0x12
        .equ ERRNO_MAX, 4095

        .equ PROGRAM_BASE, 0x10000000           // programBase in ../src/elf.ts
        .equ PROGRAM_BYTES_MAX, 0x100000        // programBytesMax
        .equ EXIT_CANNOT_LOAD, 125
        .equ FIRST_PSEUDO, 0x1000               // lower numbers are system calls

// The file's header.
        .equ FIRST_RECORD, 0
        .equ FAILED_RECORD, 8                   // followed by that record's result

// A record. Its first word is the operation's number, and six arguments follow.
        .equ ARG0, 8
        .equ ARG2, 24
        .equ ARG4, 40
        .equ ON_ERROR, 56                       // record to continue with after an error, or 0
        .equ RESULT_TO, 64                      // address that receives the result, or 0
        .equ RECORD_BYTES, 72

        .text
start:
        // fd = openat(AT_FDCWD, argv[1], O_RDONLY | O_CLOEXEC). If this fails, so does mmap.
        ldr     x1, [sp, #16]
        mov     x0, #AT_FDCWD
        mov     x2, #O_RDONLY_CLOEXEC
        mov     x3, #0
        mov     x8, #SYS_openat
        svc     #0
        // mmap(base, size, read | write, private | fixed, fd, 0). A program modifies its own copy.
        mov     x20, x0
        mov     x21, #PROGRAM_BASE
        mov     x0, x21
        mov     x1, #PROGRAM_BYTES_MAX
        mov     x2, #PROT_READ_WRITE
        mov     x3, #MAP_PRIVATE_FIXED
        mov     x4, x20
        mov     x5, #0
        mov     x8, #SYS_mmap
        svc     #0
        cmp     x0, x21
        b.ne    cannot_load
        // close(fd)
        mov     x0, x20
        mov     x8, #SYS_close
        svc     #0
        ldr     x19, [x21, #FIRST_RECORD]

run_record:
        ldr     x8, [x19]
        cmp     x8, #FIRST_PSEUDO
        b.hs    pseudo_operation
        ldp     x0, x1, [x19, #ARG0]
        ldp     x2, x3, [x19, #ARG2]
        ldp     x4, x5, [x19, #ARG4]
        svc     #0
store_result:
        ldr     x9, [x19, #RESULT_TO]
        cbz     x9, check_result
        str     x0, [x9]
check_result:
        // Results from -4095 to -1 are errors. A record without an error target ignores them.
        cmn     x0, #ERRNO_MAX
        b.lo    next_record
        ldr     x9, [x19, #ON_ERROR]
        cbz     x9, next_record
        stp     x19, x0, [x21, #FAILED_RECORD]
        mov     x19, x9
        b       run_record
next_record:
        add     x19, x19, #RECORD_BYTES
        b       run_record

cannot_load:
        mov     x0, #EXIT_CANNOT_LOAD
        mov     x8, #SYS_exit_group
        svc     #0

// The low four bits select the operation (`pseudo` in ../src/program.ts). Its operands are x0, x1 and x2.
pseudo_operation:
        and     x8, x8, #0xf
        ldp     x0, x1, [x19, #ARG0]
        ldr     x2, [x19, #ARG2]
        cbz     x8, op_jump
        cmp     x8, #1
        b.eq    op_jump_if_equal
        cmp     x8, #2
        b.eq    op_jump_if_equal_32
        cmp     x8, #3
        b.eq    op_add
        cmp     x8, #4
        b.eq    op_copy
        cmp     x8, #5
        b.eq    op_set
        cmp     x8, #6
        b.eq    op_subtract
op_check_32:                                    // 7: treat the int32 at x0 as the result of a system call
        ldrsw   x0, [x0]
        b       store_result
op_jump:                                        // goto x0
        mov     x19, x0
        b       run_record
op_jump_if_equal:                               // if (*x0 == x1) goto x2
        ldr     x9, [x0]
        cmp     x9, x1
        b.ne    next_record
take_branch:
        mov     x19, x2
        b       run_record
op_jump_if_equal_32:                            // the same for 32 bits
        ldr     w9, [x0]
        cmp     w9, w1
        b.eq    take_branch
        b       next_record
op_add:                                         // *x0 += x1
        ldr     x9, [x0]
        add     x9, x9, x1
        str     x9, [x0]
        b       next_record
op_copy:                                        // *x0 = *x1
        ldr     x1, [x1]
op_set:                                         // *x0 = x1
        str     x1, [x0]
        b       next_record
op_subtract:                                    // *x0 -= *x1
        ldr     x1, [x1]
        ldr     x9, [x0]
        sub     x9, x9, x1
        str     x9, [x0]
        b       next_record

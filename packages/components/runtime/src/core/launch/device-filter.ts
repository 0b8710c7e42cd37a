// Which devices a container may use. Version 2 of cgroups has no files for that: it asks a BPF program of the group. Pure.
//
// Without it a container could make the file of the node's disk (CAP_MKNOD is a default) and read it.
// Source: the kernel's linux/bpf.h (struct bpf_cgroup_dev_ctx, union bpf_attr); RFC 9669 for the instructions.
import { AT_FDCWD, O_CLOEXEC, O_RDONLY, offsetPointer, type Program, type Variable } from "@lenj/syscalls";
import type { DeviceRule } from "../cgroup-files.js";

export interface DeviceFilter {
  /** Of the container's group. */
  readonly directory: string;
  readonly rules: readonly DeviceRule[];
}

const BPF_PROG_LOAD = 5;
const BPF_PROG_ATTACH = 8;
const BPF_PROG_TYPE_CGROUP_DEVICE = 15n;
const BPF_CGROUP_DEVICE = 6n;
/** Programs of groups above and below count too: each can only take away. */
const BPF_F_ALLOW_MULTI = 2n;

const operation = { loadWord: 0x61, copy: 0xbf, set: 0xb7, and: 0x57, shiftRight: 0x77, skipUnless: 0x55, skipIfAny: 0x45, exit: 0x95 };
const register = { result: 0, request: 1, kind: 2, access: 3, major: 4, minor: 5 };
const kindNumbers = { block: 1, character: 2 };
const accessBits = { m: 1, r: 2, w: 4 };

/** Puts the filter on the group; it lasts as long as that does. */
export function emitDeviceFilter(program: Program, { directory, rules }: DeviceFilter): void {
  const instructions = compile(rules);
  const load = [
    BPF_PROG_TYPE_CGROUP_DEVICE | (BigInt(instructions.length) << 32n),
    program.words(instructions),
    program.text("Apache-2.0"),
  ];
  // Four 32-bit numbers. Each result is written as 64 bits, over the place of the next.
  const attach = program.buffer(16);
  const at = (offset: number): Variable => ({ kind: "variable", cell: offsetPointer(attach, offset) });
  program.call("openat", [AT_FDCWD, program.text(directory), O_RDONLY | O_CLOEXEC], { into: at(0), note: directory });
  program.call("bpf", [BPF_PROG_LOAD, program.words(load), 8 * load.length], { into: at(4), note: "load device filter" });
  program.set(at(8), BPF_CGROUP_DEVICE | (BPF_F_ALLOW_MULTI << 32n));
  program.call("bpf", [BPF_PROG_ATTACH, attach, 16], { note: "attach device filter" });
  for (const offset of [0, 4]) program.call("close", [at(offset)]);
}

function compile(rules: readonly DeviceRule[]): bigint[] {
  return [
    // The request's first word has the kind of device in its lower half, and what is to be done with it in the upper.
    instruction(operation.loadWord, register.kind, { source: register.request }),
    instruction(operation.copy, register.access, { source: register.kind }),
    instruction(operation.and, register.kind, { value: 0xffff }),
    instruction(operation.shiftRight, register.access, { value: 16 }),
    instruction(operation.loadWord, register.major, { source: register.request, offset: 4 }),
    instruction(operation.loadWord, register.minor, { source: register.request, offset: 8 }),
    ...rules.flatMap(compileRule),
    ...response(0),
  ];
}

/** Allows what the rule matches, else falls through. */
function compileRule({ kind, major, minor, permissions }: DeviceRule): bigint[] {
  const withheld = Object.entries(accessBits).reduce((bits, [letter, bit]) => (permissions.includes(letter) ? bits : bits | bit), 0);
  const tests = [
    { code: operation.skipUnless, target: register.kind, value: kindNumbers[kind] },
    { code: operation.skipIfAny, target: register.access, value: withheld === 0 ? undefined : withheld },
    { code: operation.skipUnless, target: register.major, value: major },
    { code: operation.skipUnless, target: register.minor, value: minor },
  ].filter(({ value }) => value !== undefined);
  const allow = response(1);
  return [
    ...tests.map(({ code, target, value = 0 }, place) =>
      instruction(code, target, { value, offset: tests.length - 1 - place + allow.length }),
    ),
    ...allow,
  ];
}

const response = (value: number): bigint[] => [instruction(operation.set, register.result, { value }), instruction(operation.exit, 0, {})];

function instruction(code: number, target: number, { source = 0, offset = 0, value = 0 }): bigint {
  return BigInt(code | (target << 8) | (source << 12) | (offset << 16)) | (BigInt(value) << 32n);
}

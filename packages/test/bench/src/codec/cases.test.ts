import { PeerFrame } from "@lenj/proto/raft";
import { codecCases } from "./cases.js";

const hex = (bytes: unknown): string => Buffer.from(bytes as Uint8Array).toString("hex");

it.each(Object.entries(codecCases).filter(([name]) => name.startsWith("encode")))("compares equal output: %s", (name, codecs) => {
  const own = (codecs.lenj() as Uint8Array).subarray(name.includes("Raft log") ? 15 : 0);
  if (codecs.protobufjs !== undefined) expect(hex(codecs.protobufjs())).toBe(hex(own));
  // The store writes a Raft message's entries last, and ts-proto writes fields in the order of their numbers.
  expect(hex(codecs["ts-proto"]())).toBe(hex(name.includes("Raft append") ? PeerFrame.encode(PeerFrame.decode(own)).finish() : own));
});

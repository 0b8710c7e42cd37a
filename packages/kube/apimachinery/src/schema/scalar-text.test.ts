import { canonicalBase64, canonicalMicroTime, canonicalTime, parseDurationNs } from "./scalar-text.js";

describe("times", () => {
  it.each([
    ["2024-02-29T1:02:03Z", "2024-02-29T01:02:03Z"],
    ["2024-02-29T01:02:03,5+24:00", "2024-02-28T01:02:03Z"],
  ])("reads %s", (text, canonical) => expect(canonicalTime(text)).toBe(canonical));

  it.each([
    [canonicalTime, "2024-01-01T00:00:00+25:00", ": time zone offset hour out of range"],
    [canonicalTime, "2024-01-01T00:00:00Z1", 'Z1": extra text: "1"'],
    [canonicalTime, "2024-13-01", ": month out of range"],
    [canonicalMicroTime, "2024-01-01", 'cannot parse "" as "T"'],
    [canonicalMicroTime, "2024-01-01T00:00:00.123Z", 'cannot parse ".123Z" as ".000000"'],
  ])("names the first fault (%#)", (read, text, message) => expect(() => read(text)).toThrow(message));
});

describe("parseDurationNs()", () => {
  it.each([
    ["0.3333333333333333333h", 1_200_000_000_000n],
    ["-2562047h47m16.854775808s", -(1n << 63n)],
  ])("reads %s", (text, nanoseconds) => expect(parseDurationNs(text)).toBe(nanoseconds));
});

describe("canonicalBase64()", () => {
  it("clears the bits beyond the last byte", () => {
    expect(["YWJjYR==", "YWJ=", "YQ\n=="].map(canonicalBase64)).toEqual(["YWJjYQ==", "YWI=", "YQ=="]);
  });

  it.each([
    ["YWJj\n*", 5],
    ["YQ=x", 2],
    ["YQ==\nYQ==", 5],
  ])("finds the fault of %j at byte %d", (text, at) => expect(() => canonicalBase64(text)).toThrow(`at input byte ${at}`));
});

import { addressAt, parseIPv6Range } from "./ipv6-range.js";

describe("a pod's IPv6 address", () => {
  it("has the same place in its range as the IPv4 address", () => {
    const at = (range: string, offset: number): string => addressAt(parseIPv6Range(range), offset).text;
    expect(at("fd00:10:244:1::/64", 2)).toBe("fd00:10:244:1::2");
    expect(at("fd00:10:244:1::7/64", 258)).toBe("fd00:10:244:1::102");
  });

  it("goes to the kernel as 16 bytes", () => {
    expect(addressAt(parseIPv6Range("fd00:1::/64"), 513).bytes).toEqual([0xfd, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 1]);
  });

  it.each(["fd00::/113", "fd00::", "10.0.0.0/8", "fd00::1::/64"])("does not come from %s", (text) => {
    expect(() => parseIPv6Range(text)).toThrow(`invalid pod CIDR "${text}"`);
  });
});

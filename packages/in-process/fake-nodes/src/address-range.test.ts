import { AddressRange } from "./address-range.js";

describe("AddressRange", () => {
  it("gives out addresses in turn, over the end of a byte, and takes them back", () => {
    const range = new AddressRange("10.200.128.0/17");
    const taken = Array.from({ length: 300 }, () => range.take());
    expect([taken[0], taken[253], taken[254], taken[299]]).toEqual(["10.200.128.2", "10.200.128.255", "10.200.129.0", "10.200.129.45"]);
    expect(new Set(taken).size).toBe(300);
  });

  it("says when it is empty", () => {
    const range = new AddressRange("fd00::/64,10.244.3.0/30");
    expect([range.take(), range.take()]).toEqual(["10.244.3.2", undefined]);
    range.giveBack("10.244.3.2");
    expect(range.take()).toBe("10.244.3.2");
  });
});

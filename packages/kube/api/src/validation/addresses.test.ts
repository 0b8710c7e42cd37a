import { nameIsIP, standardCIDR, standardIP } from "./addresses.js";

describe("addresses with leading zeros", () => {
  it("are read as older parsers read them, also in IPv6", () => {
    expect(["::ffff:01.2.3.4", "0fd00::1"].map(standardIP)).toEqual(["1.2.3.4", "fd00::1"]);
    expect(standardCIDR("0fd00::1/064")).toBe("fd00::/64");
  });

  it("are no names", () => {
    expect(nameIsIP("010.0.0.1")).toEqual(["must not have leading 0s"]);
  });
});

import { formatCheck } from "./formats.js";

describe("formatCheck()", () => {
  it.each<[string, string, string]>([
    ["date-time", "2024-02-29T10:00:00Z", "2023-02-29T10:00:00Z"],
    ["date", "2024-02-29", "2024-2-9"],
    ["duration", "1h30m", "soon"],
    ["ipv4", "10.0.0.1", "10.0.0.256"],
    ["ipv6", "fd00::1", "fd00::1::2"],
    ["cidr", "10.0.0.0/8", "10.0.0.0"],
    ["uuid", "123e4567-e89b-12d3-a456-426614174000", "123e4567"],
    ["hostname", "a.example.com", "a..b"],
    ["email", "a@example.com", "a at b"],
    ["uri", "https://example.com/x", "example.com"],
    ["byte", "aGk=", "aGk"],
    ["mac", "00:1b:44:11:3a:b7", "00:1b:44"],
    ["isbn", "978-3-16-148410-0", "978-3-16-148410-1"],
    ["date-time", "2024-02-29T10:00:00Zt", "2024-02-29 10:00:00Z"],
    ["duration", "999999999999d", "99999999999999999999d"],
    ["ipv4", "::ffff:1.2.3.4", "::1"],
    ["cidr", "0fd00::/0064", "fd00::/129"],
    ["hostname", "é".repeat(31), "é".repeat(32)],
    ["email", "a@b (c)", "a@[b]"],
    ["email", "team: A <a@b>;", "a,b <c@d>"],
    ["uri", "mailto:100%", "https://a#b"],
    ["uri", "/a b%b0", "https://a b@c/"],
    ["uri", "http://[::1]:80", "http://[a]"],
    ["mac", "001b44113ab7", "00:1b-44:11:3a:b7"],
    ["isbn", "0 306 40615 2", "0\u00a0306406152"],
    ["rgbcolor", "rgb(0,\t1, 2)", "rgb(0,\u00a01,2)"],
    ["k8s-short-name", "a-b", "a.b"],
  ])("knows %s", (name, right, wrong) => {
    expect([formatCheck(name)?.(right), formatCheck(name)?.(wrong)]).toEqual([true, false]);
  });

  it("leaves unknown names alone", () => {
    expect(formatCheck("toString")).toBeUndefined();
  });
});

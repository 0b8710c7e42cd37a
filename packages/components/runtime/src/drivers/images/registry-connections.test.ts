import { isListed, isLoopback, proxyFor } from "./registry-connections.js";

describe("proxyFor()", () => {
  const environment = { HTTPS_PROXY: "proxy.example:3128", http_proxy: "http://plain.example:8080" };

  it("tells by the scheme, and knows small letters", () => {
    expect(proxyFor(new URL("https://quay.example/v2/"), environment)).toBe("http://proxy.example:3128");
    expect(proxyFor(new URL("http://quay.example/v2/"), environment)).toBe("http://plain.example:8080");
    expect(proxyFor(new URL("https://quay.example/v2/"), {})).toBeUndefined();
  });

  it.each(["http://me:100%@proxy:3128", "http://me:a#b@proxy:3128", "socks4://proxy:1080"])("refuses %s without quoting it", (value) =>
    expect(() => proxyFor(new URL("https://quay.example"), { HTTPS_PROXY: value })).toThrow(/^HTTPS_PROXY must be an http.*for %$/),
  );

  it.each([
    ["https://a.example", "a.example", true],
    ["https://b.a.example", "a.example", true],
    ["https://ba.example", "a.example", false],
    ["https://a.example", ".a.example", false],
    ["https://b.a.example", "x, .a.example", true],
    ["https://b.a.example", "*.a.example", true],
    ["https://a.example:5000", "a.example:5000", true],
    ["https://a.example", "a.example:5000", false],
    ["https://10.1.2.3", "10.0.0.0/8", true],
    ["https://11.1.2.3", "10.0.0.0/8", false],
    ["https://[fd00::1]", "fd00::/8", true],
    ["https://[fd00::1]", "fd00::1", true],
    ["https://a.example", "*", true],
    ["https://127.0.0.1:5000", "", true],
    ["https://localhost", "", true],
  ])("%s with NO_PROXY=%s goes direct: %s", (url, exceptions, isDirect) => {
    expect(proxyFor(new URL(url), { ...environment, NO_PROXY: exceptions }) === undefined).toBe(isDirect);
  });
});

it.each([
  ["registry.test:5000", "registry.test:5000", true],
  ["registry.test:5000", "http://Registry.test:5000/", true],
  ["registry.test:5000", "registry.test", false],
  ["10.1.2.3:5000", "10.1.0.0/16", true],
  ["10.2.2.3:5000", "10.1.0.0/16", false],
  ["[fd00::1]:5000", "fd00::/8", true],
])("%s is insecure by the entry %s: %s", (registry, entry, expected) => {
  expect(isListed(registry, [entry])).toBe(expected);
});

it("counts only loopback addresses and names below localhost as loopback", () => {
  const hosts = ["localhost", "k3d.localhost:5000", "127.8.0.1", "[::1]:5000", "127.example.com", "localhost.example.com"];
  expect(hosts.map((host) => isLoopback(new URL(`http://${host}`)))).toEqual([true, true, true, true, false, false]);
});

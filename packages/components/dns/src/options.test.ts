import { parseResolvConf, parseUpstreams } from "./options.js";

it("reads servers of both families, with and without a port", () => {
  expect(parseUpstreams("192.0.2.1, 192.0.2.2:5353,2001:db8::1,[2001:db8::2]:5353")).toEqual([
    { address: "192.0.2.1", port: 53 },
    { address: "192.0.2.2", port: 5353 },
    { address: "2001:db8::1", port: 53 },
    { address: "2001:db8::2", port: 5353 },
  ]);
  for (const text of ["example.com", "192.0.2.1:0", "192.0.2.1:70000"]) expect(parseUpstreams(text)).toMatch("must be IP addresses");
  const servers = parseResolvConf("nameserver 2001:db8::1\r\n# nameserver 192.0.2.9\nnameserver 192.0.2.1 # ours\nnameserver none\n");
  expect(servers.map(({ address }) => address)).toEqual(["2001:db8::1", "192.0.2.1"]);
});

import type { LabConfig } from "../../../topology/config.js";
import { egressProblemOf, outsideLink, parseNameServers, replaceNameServers } from "./outside.js";

it("gives each lab's veth link four addresses of its own", () => {
  expect(outsideLink("0000aaaaaa")).toMatchObject({ range: "10.201.0.0/30", gateway: "10.201.0.1", address: "10.201.0.2" });
  expect(outsideLink("ffffaaaaaa")).toMatchObject({ device: "lenj-ffffaaaa", range: "10.201.255.252/30", address: "10.201.255.254" });
});

it("reads the host's name servers, and replaces them for nodes", () => {
  const text =
    "# nameserver 192.0.2.1\nsearch x\nnameserver 127.0.0.53 # stub\nnameserver fe80::1%eth0\nnameserver dns.example\noptions edns0\n";
  expect([parseNameServers(text), parseNameServers("")]).toEqual([["127.0.0.53", "fe80::1%eth0"], ["127.0.0.1"]]);
  expect(replaceNameServers(text, ["10.200.0.53"])).toBe("nameserver 10.200.0.53\nsearch x\noptions edns0\n");
  expect(replaceNameServers(text, [], ["a.test", "b.test"])).toBe("search a.test b.test\noptions edns0\n");
  expect(replaceNameServers(text, [], [])).toBe("options edns0\n");
});

it("tells a missing relay from a missing route", () => {
  const config = { hasEgress: true, usesSlirp: true } as LabConfig;
  const tables = { tcp: "", udp: " 61: 0300C80A:0035 00000000:0000 07 ", route: "Iface\noutside\t00000000\t0200C90A\t0003" };
  const problemWith = (changed: Partial<typeof tables>): string | undefined =>
    egressProblemOf(config, (name) => changed[name] ?? tables[name]);
  expect(problemWith({})).toBeUndefined();
  expect(problemWith({ route: "Iface\nbr0\t0000C80A\t00000000" })).toContain("slirp4netns has exited");
  expect(problemWith({ udp: "" })).toContain("helper process is not running");
});

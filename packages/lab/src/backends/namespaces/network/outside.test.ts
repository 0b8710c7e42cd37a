import { outsideLink, reachableServers } from "./outside.js";

it("gives each lab's way out four addresses of its own", () => {
  expect(outsideLink("0000aaaaaa")).toMatchObject({ range: "10.201.0.0/30", gateway: "10.201.0.1", address: "10.201.0.2" });
  expect(outsideLink("ffffaaaaaa")).toMatchObject({ device: "lenj-ffffaaaa", range: "10.201.255.252/30", address: "10.201.255.254" });
});

it("leaves out name servers that only this machine reaches", () => {
  expect(reachableServers("search x\nnameserver 127.0.0.53\nnameserver ::1\nnameserver 192.0.2.53\n")).toBe("nameserver 192.0.2.53\n");
});

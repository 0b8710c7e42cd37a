import type { LabPaths } from "@lenj/lab";
import { endpointArguments, needsEndpoints } from "./store-arguments.js";

const paths = { pki: "/lab/pki" } as LabPaths;
const servers = ["https://10.200.0.11:2379", "https://10.200.0.12:2379"];

describe("the arguments of `lenj store`", () => {
  it.each([
    ["snapshot save s.db", true],
    ["member list", true],
    ["endpoint status -w table", true],
    ["snapshot save s.db --endpoints 127.0.0.1:2379", false],
    ["snapshot save --endpoints=127.0.0.1:2379 s.db", false],
    ["snapshot status s.db", false],
    ["restore s.db", false],
    ["member", false],
    ["member add --help", false],
  ])("%s: a lab's replicas are meant: %s", (text, expected) => {
    expect(needsEndpoints(text.split(" "))).toBe(expected);
  });

  it("are completed by a replica and the lab's certificates", () => {
    expect(endpointArguments(["snapshot", "save", "s.db"], servers, paths)).toEqual([
      "--endpoints=https://10.200.0.11:2379",
      "--cacert=/lab/pki/etcd/ca.crt",
      "--cert=/lab/pki/etcd/client.crt",
      "--key=/lab/pki/etcd/client.key",
    ]);
    expect(endpointArguments(["member", "list", "--cert", "mine.crt"], servers, paths)).toEqual([
      "--endpoints=https://10.200.0.11:2379,https://10.200.0.12:2379",
      "--cacert=/lab/pki/etcd/ca.crt",
      "--key=/lab/pki/etcd/client.key",
    ]);
  });
});

// Commands that overlap, and clients that do not wait for the lab.
import { readdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { attempt } from "@lenj/base";
import { labMark, readLab } from "@lenj/lab/drivers";
import { describeLab, directoryForLab, Lab } from "./lab.js";

jest.setTimeout(300_000);

describeLab("a lab with an impatient user", () => {
  const flags = ["--compact", "--nodes", "1"];
  let lab: Lab;
  let mark = "";
  const supervisors = () =>
    readdirSync("/proc").filter((pid) => {
      const words = attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8"))?.split("\0") ?? [];
      return words[0] === "unshare" && words.includes(mark);
    }).length;

  beforeAll(() => {
    lab = new Lab(`${directoryForLab("impatient")}/lab`);
  });
  afterAll(() => lab.down());

  it("is created once by three `lenj up` at the same time", async () => {
    await Promise.all([lab.up(...flags), lab.up(...flags), lab.up(...flags)]);
    mark = labMark(readLab(lab.state).config.id);
    expect(supervisors()).toBe(1);
    await lab.must(["create", "configmap", "kept"]);
    await lab.mustLenj("snapshot", "save", "s");
  });

  it("is whole after a rewind, a stop and a start at the same time, and nothing outlives `lenj down`", async () => {
    const { ports } = readLab(lab.state).config;
    await Promise.all([lab.lenj("rewind", "s"), lab.mustLenj("down"), lab.lenj("up"), lab.lenj("snapshot", "save", "t")]);
    await lab.up();
    expect(readLab(lab.state).config.ports).toEqual(ports);
    await lab.must(["get", "configmap", "kept"]);
    await lab.mustLenj("down");
    expect(supervisors()).toBe(0);
  });

  it("starts while clients connect to all its ports, and keep their connections", async () => {
    const { apiserver, grpc, labApi = 0, registry = 0, ingress = [], stores } = readLab(lab.state).config.ports;
    const waiting = new Map<number, ReturnType<typeof connect>>();
    const timer = setInterval(() => {
      for (const port of [apiserver, grpc, labApi, registry, ...ingress, ...stores].filter((one) => !waiting.has(one))) {
        const socket = connect(port, "127.0.0.1").on("error", () => {});
        waiting.set(port, socket.on("close", () => waiting.delete(port)).resume());
      }
    }, 10);
    try {
      await lab.up();
    } finally {
      clearInterval(timer);
      for (const socket of waiting.values()) socket.destroy();
    }
    expect(supervisors()).toBe(1);
  });
});

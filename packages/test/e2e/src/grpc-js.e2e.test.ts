// A whole lab works on grpc-js alone. A component logs a line when it first uses Lenj's own transport.
import { readdirSync, readFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";
import { Reader } from "./reader.js";

/** The logs of the lab's processes that mention the lean transport. */
const logsOnLean = (lab: Lab): string[] =>
  readdirSync(`${lab.state}/logs`, { recursive: true, encoding: "utf8" }).filter(
    (name) => name.endsWith(".log") && readFileSync(`${lab.state}/logs/${name}`, "utf8").includes("Using the lean HTTP/2 transport"),
  );

describeLab("the gRPC driver", () => {
  it("is lean by default", async () => {
    expect(logsOnLean(await Lab.shared())).toEqual(expect.arrayContaining(["store-1.log", "apiserver-1.log", "scheduler-1.log"]));
  }, 300_000);

  it("can be grpc-js alone, through a failover of the store", async () => {
    const reader = new Reader();
    try {
      const lab = await reader.bringUp(["lenj up --grpc-driver grpc-js"], "--nodes 1");
      const leader = await eventually("a leader", async () => /^(store-\d) +leader /m.exec(await lab.status())?.[1]);
      await lab.mustLenj("kill", leader, "--hold");
      await eventually("a write", () => lab.apply("{ apiVersion: v1, kind: Namespace, metadata: { name: after } }").then(() => true));
      await lab.must(["create", "deployment", "web", "--image=lenj.local/web:1"]);
      await lab.must(["rollout", "status", "deployment/web", "--timeout=120s"]);
      expect(logsOnLean(lab)).toEqual([]);
    } finally {
      await reader.close();
    }
  }, 400_000);
});

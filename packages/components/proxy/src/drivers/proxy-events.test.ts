import type { ApiClient } from "@lenj/client";
import { recordEvent, startOf } from "./proxy-events.js";

it("records its start about the node, in the default namespace", async () => {
  const created: unknown[] = [];
  const client = { create: (_: unknown, event: unknown) => Promise.resolve(created.push(event)) };
  await recordEvent(client as unknown as ApiClient, "n1", 1, startOf("n1"));
  expect(created).toMatchObject([
    {
      metadata: { name: "n1.f4240", namespace: "default" },
      reportingInstance: "kube-proxy-n1",
      reason: "Starting",
      regarding: { kind: "Node", name: "n1" },
    },
  ]);
});

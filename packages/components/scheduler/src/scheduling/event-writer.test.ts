import { TestServer } from "@lenj/apiserver/testing";
import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { settle } from "@lenj/client/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { EventWriter } from "./event-writer.js";

const pod = (name: string): corev1.Pod => ({ metadata: { namespace: "shop", name, uid: name, resourceVersion: "7" } });

it("writes events of the newer form, and counts a series at its second event and at its end", async () => {
  const clock = new ManualClock();
  const server = await TestServer.start({ clock });
  const client = server.clientOf({ name: "system:kube-scheduler" });
  const writer = new EventWriter({ client, clock, random: new SeededRandom(1), logger: silentLogger, hostname: "host" });
  const written = async (): Promise<corev1.Event[]> => {
    await settle(40);
    return (await server.list<corev1.Event>(resources.events, { namespace: "shop" })).items;
  };
  writer.record(pod("victim"), "Preempted", "Preempted by pod", pod("urgent"));
  const [event] = await written();
  expect(event).toMatchObject({
    action: "Preempting",
    eventTime: expect.any(String),
    reportingComponent: "default-scheduler",
    reportingInstance: "default-scheduler-host",
    related: { name: "urgent" },
  });
  expect([event?.source?.component, event?.count, event?.lastTimestamp ?? undefined]).toEqual([undefined, undefined, undefined]);
  const counts: unknown[] = [];
  for (let attempt = 0; attempt < 4; attempt += 1) {
    writer.record(pod("a"), "FailedScheduling", "x".repeat(2_000));
    counts.push((await written())[0]?.series?.count);
  }
  expect(counts).toEqual([undefined, 2, 2, 2]);
  clock.advance(360_001);
  expect((await written())[0]).toMatchObject({ series: { count: 4 }, message: `${"x".repeat(1_020)} ...` });
  writer.record({ metadata: { namespace: "shop", name: "x".repeat(253), uid: "long" } }, "Scheduled", "");
  expect((await written()).map(({ metadata }) => metadata?.name?.split(".")[0])).toContain("long");
  await writer.close();
  await server.close();
});

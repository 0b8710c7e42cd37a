import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { renewalTimeMs, renewCertificates } from "./certificate-renewal.js";
import { ReplaceableClient } from "./replaceable-client.js";
import { clientCertificateOf } from "./request-certificate.js";

const dayMs = 24 * 3_600_000;

it("renews after 70 to 90 % of the certificate's life", () => {
  const validity = { fromMs: 1_000, untilMs: 2_000 };
  expect([0, 0.5, 1].map((share) => renewalTimeMs(validity, share))).toEqual([1_700, 1_800, 1_900]);
});

it("asks anew after a refusal, goes on with what it got, and waits for that one's turn", async () => {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const answer = async (status: certificatesv1.CertificateSigningRequestStatus): Promise<string | undefined> => {
    const { items } = await client.list<certificatesv1.CertificateSigningRequest>(resources.certificateSigningRequests);
    const open = items.find((item) => item.status === undefined || Object.keys(item.status).length === 0);
    if (open !== undefined)
      await client.patch(
        resources.certificateSigningRequests,
        open.metadata as { name: string },
        { type: "merge", body: { status } },
        { subresource: "status" },
      );
    return open?.spec.signerName;
  };
  const used: string[] = [];
  let validity = { fromMs: clock.wallMs(), untilMs: clock.wallMs() + 10 * dayMs };
  const abort = new AbortController();
  const running = renewCertificates(
    {
      kind: "client",
      options: clientCertificateOf("n1"),
      client,
      clock,
      random: new SeededRandom(1),
      logger: silentLogger,
      validity: () => validity,
      use: ({ cert }) => {
        used.push(cert);
        validity = { fromMs: clock.wallMs(), untilMs: clock.wallMs() + 10 * dayMs };
        return Promise.resolve();
      },
    },
    abort.signal,
  ).catch((error: unknown) => error);
  /** Time continues in steps, and everybody has their turn between them; keys are made in real time, for as many steps as that takes. */
  const pass = async (ms: number, isDone: () => Promise<boolean>): Promise<void> => {
    for (let step = 0; step < 20_000; step += 1) {
      if (await isDone()) return;
      clock.advance(ms / 100);
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    throw new Error("it did not come");
  };
  const startedMs = clock.wallMs();
  const condition = { type: "Denied", status: "True", reason: "Why", message: "not now" } as const;
  await pass(10 * dayMs, async () => (await answer({ conditions: [condition] })) === "kubernetes.io/kube-apiserver-client-kubelet");
  expect(clock.wallMs() - startedMs).toBeGreaterThanOrEqual(7 * dayMs);
  await pass(60_000, async () => (await answer({ certificate: Buffer.from("new").toString("base64") })) !== undefined);
  await pass(1_000, () => Promise.resolve(used.length === 1));
  expect(used).toEqual(["new"]);
  await pass(10 * dayMs, () => Promise.resolve(clock.wallMs() - validity.fromMs > 6.5 * dayMs));
  expect(await answer({})).toBeUndefined();
  abort.abort(new Error("enough"));
  expect(await running).toEqual(new Error("enough"));
});

it("sends calls by the newest credentials, and lets those under way end", async () => {
  const clock = new ManualClock();
  const [old, next] = [new FakeApiClient({ clock }), new FakeApiClient({ clock })];
  const closed: string[] = [];
  old.close = () => Promise.resolve(void closed.push("old"));
  next.close = () => Promise.resolve(void closed.push("next"));
  const client = new ReplaceableClient(old, clock);
  client.replace(next);
  await client.create(resources.namespaces, { metadata: { name: "shop" } });
  expect((await next.list(resources.namespaces)).items).toHaveLength(1);
  expect((await old.list(resources.namespaces)).items).toHaveLength(0);
  clock.advance(59_000);
  expect(closed).toEqual([]);
  clock.advance(2_000);
  expect(closed).toEqual(["old"]);
  await client.close();
  expect(closed).toEqual(["old", "next"]);
});

import type { ApiClient } from "@lenj/client";
import { dryRunPendingText } from "../pod-obstacles.js";
import { AdmissionObserver } from "./pod-admission.js";

it("does not report an earlier dry run's success while a webhook hangs", async () => {
  let response: Promise<unknown> = Promise.resolve({});
  const observer = new AdmissionObserver({
    create: () => response,
    patch: () => response,
    list: async () => ({ items: [] }),
  } as unknown as ApiClient);
  expect(await observer.observeWrites()).toBeUndefined();
  let fail = (_: Error): void => {};
  response = new Promise((_, reject) => (fail = reject));
  // The probe's time and the first result's validity are equal.
  await observer.observeWrites();
  expect((await observer.observeWrites())?.text).toBe(dryRunPendingText);
  fail(new Error("failed calling webhook"));
  expect((await observer.observeWrites())?.text).toContain("failed calling webhook");
}, 30_000);

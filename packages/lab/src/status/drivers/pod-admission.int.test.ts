import type { ApiClient } from "@lenj/client";
import { dryRunPendingText } from "../pod-obstacles.js";
import { AdmissionObserver } from "./pod-admission.js";

it("does not report an earlier dry run's success while a webhook hangs", async () => {
  let response: Promise<unknown> = Promise.resolve({});
  const observer = new AdmissionObserver({ create: () => response } as unknown as ApiClient);
  expect(await observer.observeCreation()).toBeUndefined();
  let fail = (_: Error): void => {};
  response = new Promise((_, reject) => (fail = reject));
  // The probe's time and the first result's validity are equal.
  await observer.observeCreation();
  expect(await observer.observeCreation()).toBe(dryRunPendingText);
  fail(new Error("failed calling webhook"));
  expect(await observer.observeCreation()).toContain("failed calling webhook");
}, 30_000);

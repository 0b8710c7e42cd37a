import type { LabClient } from "@lenj/lab";
import { labEntries } from "./timeline.js";

it("leaves out what happened to the pods of other namespaces", async () => {
  const events = async function* () {
    for (const subject of ["pod/shop/web", "pod/other/web", "store-1"]) yield { timeMs: 1, subject, text: "started" };
  };
  const subjectsIn = async (namespace?: string) =>
    (await labEntries({ events } as unknown as LabClient, 0, [], namespace)).map(({ subject }) => subject);
  expect(await subjectsIn("shop")).toEqual(["pod/web", "store-1"]);
  expect(await subjectsIn()).toHaveLength(3);
});

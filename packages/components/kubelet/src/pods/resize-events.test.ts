import { pod } from "../testing/pod-fixtures.js";
import { ResizeEvents } from "./resize-events.js";

it("records each step of a resize once", () => {
  const seen: string[] = [];
  const events = new ResizeEvents({ record: (_, ...words) => void seen.push(words.join(" ")) });
  const resized = pod({}, { generation: 2 });
  events.onSettled(resized);
  for (const _ of [1, 2]) events.onProblem(resized, { reason: "Deferred", message: "full" });
  for (const _ of [1, 2]) events.onStarted(resized);
  for (const _ of [1, 2]) events.onSettled(resized);
  const summary = '{"containers":[{"name":"app","resources":{}}],"generation":2';
  expect(seen).toEqual([
    `Warning ResizeDeferred Pod resize Deferred: ${summary},"error":"full"}`,
    `Normal ResizeStarted Pod resize started: ${summary}}`,
    `Normal ResizeCompleted Pod resize completed: ${summary}}`,
  ]);
});

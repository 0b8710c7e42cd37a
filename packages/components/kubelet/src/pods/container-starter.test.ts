import { container, pod, runtimeState } from "../testing/pod-fixtures.js";
import { startContainer } from "./container-starter.js";

it("records the pull of an image volume for the pod, and that of a container's image for the container", async () => {
  const record = jest.fn();
  const ensure = async (pull: { container: { image: string }; event: (...words: string[]) => void }): Promise<object> => {
    pull.event("Normal", "Pulling", pull.container.image);
    return pull.container.image === "app:1" ? { id: "sha256:1" } : { reason: "ErrImagePull", message: "" };
  };
  const app = container("app", { volumeMounts: [{ name: "model", mountPath: "/model" }] });
  const facts = { pod: pod({ containers: [app], volumes: [{ name: "model", image: { reference: "model:1" } }] }) };
  const ports = { events: { record }, images: { ensure }, objects: { getAll: async () => new Map() } };
  await startContainer(ports as never, { facts, container: app, runtime: runtimeState([]) } as never);
  expect(record.mock.calls.slice(0, 2).map((call) => call.slice(3))).toEqual([["app:1", "app"], ["model:1"]]);
});

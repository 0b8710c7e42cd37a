import { createControllers, unknownControllers } from "./controller-registry.js";
import { createDeploymentController } from "./controllers/deployment/controller.js";
import { startTestCluster } from "./testing/test-cluster.js";

describe("--controllers", () => {
  const namesOf = async (selection: readonly string[]): Promise<string[]> => {
    const cluster = await startTestCluster({ controllers: [createDeploymentController] });
    const controllers = createControllers(() => cluster.context, selection);
    await Promise.all(controllers.map((controller) => controller.close()));
    await cluster.close();
    return controllers.map(({ name }) => name);
  };

  it("chooses by name or alias, and a minus counts for more", async () => {
    expect(await namesOf(["deployment", "replicaset-controller"])).toEqual(["deployment", "replicaset"]);
    expect(await namesOf(["deployment", "replicaset", "-deployment-controller"])).toEqual(["replicaset"]);
  });

  it("takes the names of upstream's other controllers, and no others", () => {
    expect(unknownControllers(["*", "-route", "job", "-jobs"])).toEqual(["-jobs"]);
  });
});

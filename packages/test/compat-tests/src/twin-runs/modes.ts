import { startControlPlane } from "./control-plane.js";
import { startLab } from "./nodes/lab.js";
import type { Mode } from "./scenario.js";
import type { ModeDefinition } from "./stage.js";

export const modes: Readonly<Record<Mode, ModeDefinition>> = {
  api: { lanes: 6, playsMax: 1_500, weight: 4, recordedMax: 25, start: (implementation) => startControlPlane(implementation, "api") },
  controllers: {
    lanes: 40,
    playsMax: 400,
    weight: 1,
    recordedMax: 2,
    start: (implementation) => startControlPlane(implementation, "controllers"),
  },
  nodes: { lanes: 30, playsMax: 600, weight: 0.1, recordedMax: 2, start: startLab },
};

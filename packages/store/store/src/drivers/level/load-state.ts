import { StateMachine } from "../../core/state-machine.js";
import type { LevelBackend } from "./level-backend.js";

/** The state that is durable in `backend`. Throws DATA_DAMAGED. */
export async function loadState(backend: LevelBackend): Promise<StateMachine> {
  const state = new StateMachine({ backend });
  for (const table of StateMachine.loadOrder) {
    if (table === "key") await backend.loadRevisions(state.space);
    else for await (const chunk of backend.rows(table)) for (const [key, value] of chunk) state.load(table, key, value);
  }
  state.finishLoading();
  return state;
}

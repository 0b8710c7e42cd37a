// `npm start`: set up, then bring up the lab in .lenj/. Arguments go to `lenj up`.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { setUpToRun } from "./setup.mjs";

await setUpToRun();
const lenj = fileURLToPath(new URL("../dist/programs/cli.js", import.meta.url));
const result = spawnSync(process.execPath, [lenj, "up", ...process.argv.slice(2)], {
  stdio: "inherit",
  env: { ...process.env, LENJ_SET_UP: "1" },
});
process.exit(result.status ?? 1);

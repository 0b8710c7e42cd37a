import { isUnobserved } from "./pod-checks.js";
import { CommandError } from "./ports.js";

it.each([
  ["exit code 3: down command terminated with exit code 3", false, false],
  ["exit code 137: command terminated with exit code 137", false, true],
  ['exit code 1: Error from server (NotFound): pods "db-0" not found', false, true],
  ["exit code 1: failed to exec in container: OCI runtime exec failed: setns container namespaces: no such process", false, true],
  ["exit code 1: Error from server (ServiceUnavailable): connect ECONNREFUSED 10.200.1.2:10250", true, true],
  ['exit code 1: error: exec: "psql": executable file not found in $PATH', false, false],
])("takes %j for a check that did not run: %s in a named pod, %s in a workload", (message, inPod, inWorkload) => {
  const error = new CommandError(1, message);
  expect([isUnobserved(error, "pod/db-0"), isUnobserved(error, "deployment/db")]).toEqual([inPod, inWorkload]);
});

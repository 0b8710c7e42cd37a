// Set-up for a file of tests: after the first that fails, the others are skipped.
import { addEventHandler } from "jest-circus";

let hasFailed = false;

addEventHandler((event) => {
  if (event.name === "run_start") hasFailed = false;
  if (event.name === "test_done" && event.test.errors.length > 0) hasFailed = true;
  if (event.name === "test_start" && hasFailed) event.test.mode = "skip";
});

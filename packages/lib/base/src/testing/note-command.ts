import { channel } from "node:diagnostics_channel";

/** Reports a command of the manual that has run in a way that the test runner cannot observe: see scripts/test/manual.mjs. */
export const noteCommand = (command: string): void => channel("lenj.test.command").publish(command);

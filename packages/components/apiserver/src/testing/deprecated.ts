import { startTestAssembly, type TestAssembly, type TestAssemblyOptions } from "./test-assembly.js";

/** @deprecated Use `startTestAssembly`. */
export const startTestMachine = startTestAssembly;
/** @deprecated Use `TestAssembly`. */
export type TestMachine = TestAssembly;
/** @deprecated Use `TestAssemblyOptions`. */
export type TestMachineOptions = TestAssemblyOptions;

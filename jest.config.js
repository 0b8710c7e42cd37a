// Projects by cost: unit (no sockets, disk or real timers), int (real processes on loopback), e2e (a whole lab).
// "mutation" runs tests of the first two against code that was made wrong. "kernel" exists only in the virtual machine of
// scripts/test-kernel.mjs, which names the packages that have such tests: crawling all files takes minutes there.
import { packageDirectories } from "./scripts/workspaces.mjs";

const kernelPackages = process.env.LENJ_TEST_KERNEL?.split(" ");
const roots = (kernelPackages ?? packageDirectories()).map((directory) => `<rootDir>/${directory}/src`);

const project = (displayName, suffix, settings) => ({
  displayName,
  roots,
  testMatch: [`<rootDir>/packages/*/*/src/**/*${suffix}.test.ts`],
  runner: "<rootDir>/scripts/jest-native/runner.mjs",
  transform: {},
  cacheDirectory: "<rootDir>/node_modules/.cache/jest",
  coveragePathIgnorePatterns: ["/node_modules/", "/src/gen/", "/testing/", "\\.test\\.ts$"],
  ...settings,
});

export default {
  // Only a test that is stuck takes this long, even on a busy host.
  testTimeout: 30_000,
  coverageProvider: "v8",
  projects:
    kernelPackages === undefined
      ? [
          project("unit", "", { testPathIgnorePatterns: ["/node_modules/", "\\.(int|e2e|mutation|kernel)\\.test\\.ts$"] }),
          project("int", ".int"),
          project("e2e", ".e2e"),
          project("mutation", ".mutation"),
        ]
      : [project("kernel", ".kernel")],
};

// Projects by cost: unit (no sockets, disk or real timers), int (real processes on loopback), e2e (a whole lab).
// "mutation" runs tests of the first two against code that was made wrong. The last needs a kernel that can do more
// than most machines for tests: scripts/test-kernel.mjs.
const shared = {
  runner: "<rootDir>/scripts/jest-native/runner.mjs",
  transform: {},
  modulePathIgnorePatterns: ["<rootDir>/packages/.*/dist/"],
  testPathIgnorePatterns: ["/node_modules/"],
};

export default {
  // Only what is stuck takes so long, also on a machine with other work to do.
  testTimeout: 30_000,
  projects: [
    {
      ...shared,
      displayName: "unit",
      testMatch: ["<rootDir>/packages/*/src/**/*.test.ts"],
      testPathIgnorePatterns: ["/node_modules/", "\\.(int|e2e|mutation|kernel)\\.test\\.ts$"],
    },
    { ...shared, displayName: "int", testMatch: ["<rootDir>/packages/*/src/**/*.int.test.ts"] },
    { ...shared, displayName: "e2e", testMatch: ["<rootDir>/packages/*/src/**/*.e2e.test.ts"] },
    { ...shared, displayName: "mutation", testMatch: ["<rootDir>/packages/*/src/**/*.mutation.test.ts"] },
    {
      ...shared,
      displayName: "kernel",
      // Looking through all files takes minutes there.
      roots: ["kubelet", "lab", "runtime"].map((name) => `<rootDir>/packages/${name}/src`),
      testMatch: ["<rootDir>/packages/*/src/**/*.kernel.test.ts"],
    },
  ],
};

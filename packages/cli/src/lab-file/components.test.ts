import { withAuditLogsIn } from "./components.js";

it("gives a fork its own audit log file, and leaves standard output alone", () => {
  const moved: string[] = [];
  const components = { apiserver: { args: ["--v=2", "--audit-log-path=/a/audit.log"] }, "apiserver-2": { args: ["--audit-log-path=-"] } };
  expect(withAuditLogsIn(components, "/fork", (path) => moved.push(path))).toEqual({
    ...components,
    apiserver: { args: ["--v=2", "--audit-log-path=/fork/apiserver-audit.log"] },
  });
  expect(moved).toEqual(["/fork/apiserver-audit.log"]);
});

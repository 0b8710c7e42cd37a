import { redirectOutputs } from "./output-paths.js";

it("moves the files that components write, and leaves inputs and standard streams", () => {
  const { components, changed } = redirectOutputs(
    {
      apiserver: { args: ["--audit-log-path=/var/audit.log", "--audit-policy-file=/etc/policy.yaml"] },
      "apiserver-2": { args: ["--audit-log-path=-"] },
      store: { args: ["--log-outputs=stderr,/var/out.log", "--archive-dir=/backup/archive/"] },
      scheduler: { binary: "/bin/kube-scheduler" },
    },
    "/fork",
  );
  expect(components).toEqual({
    apiserver: { args: ["--audit-log-path=/fork/apiserver.audit.log", "--audit-policy-file=/etc/policy.yaml"] },
    "apiserver-2": { args: ["--audit-log-path=-"] },
    store: { args: ["--log-outputs=stderr,/fork/store.out.log", "--archive-dir=/fork/store.archive"] },
    scheduler: { binary: "/bin/kube-scheduler" },
  });
  expect(changed).toHaveLength(3);
  expect(redirectOutputs(components, "/second").changed[0]).toBe("apiserver:--audit-log-path=/second/apiserver.audit.log");
});

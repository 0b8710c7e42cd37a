import { container, pod } from "../../testing/pod-fixtures.js";
import { nestedMountPoints } from "./nested-mounts.js";

it.each([{}, { subPath: "part" }])("finds the outermost mount points below the mount %j", (more) => {
  const others = ["/etc/app/a", "/etc/app/a/b", "/etc/app/c/d", "/etc/apple"].map((mountPath) => ({ name: "other", mountPath }));
  const volumeMounts = [{ name: "v", mountPath: "/etc/app", ...more }, ...others];
  expect(nestedMountPoints(pod({ containers: [container("app", { volumeMounts })] }), "v")).toEqual(["a", "c/d"]);
});

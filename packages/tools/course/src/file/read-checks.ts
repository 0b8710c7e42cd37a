// The entries of a Check section.
import { FieldReader, integer, matching, parsable, readOneOf, shape, text } from "@lenj/experiments/file/format/index";
import { compileCondition, workloadConditions } from "../conditions.js";
import type { Check, Details, Permission, UnitFile } from "../unit.js";
import { readYAMLSection } from "./yaml-section.js";

const checksMax = 50;

const words = (value: string): string[] => value.trim().split(/\s+/);
const kinds = Object.keys(workloadConditions);
const output = matching("a string with some text to match", /[^\s\u2026]/).required("Lines that it must print.", "");
const as = text.required("The user.", "");

const permission = "[a-z*]+(,[a-z*]+)* +[a-z*][a-z\\d.*/-]*( +[^\\s,]+)?";
const permissionLines = matching(
  "lines of VERBS RESOURCE [NAME], such as `get,patch deployments.apps web` or `* pods/exec`",
  new RegExp(`^(${permission} *(\\n|$))+$`),
);

function readPermission(line: string): Permission {
  const [verbs = "", type = "", name = "*"] = words(line);
  const [qualified = "", ...subresource] = type.split("/");
  const [resource, ...group] = qualified.split(".");
  return { verbs: verbs.split(","), group: group.join("."), resource: [resource, ...subresource].join("/"), name };
}

const policyOf = (lines: string, user: string, isExhaustive: boolean): object => ({
  type: "permissions",
  permissions: lines.trim().split("\n").map(readPermission),
  user,
  isExhaustive,
});

const types = {
  workload: shape(
    {
      fields: {
        workload: matching(`KIND/NAME with one of ${kinds.join(", ")}`, new RegExp(`^(${kinds.join("|")})/[a-z\\d.-]+$`)).required(
          "Passes if it is rolled out, and all its replicas are available. A `pod` must be Ready, a `job` complete, and a `cronjob` must have succeeded. An incident needs at least one such check.",
          "",
        ),
        replicas: integer(1, 10_000).or(1, "The fewest replicas that pass."),
      },
    },
    ({ workload, replicas }) => ({ type: "workload", object: workload, replicas }),
  ),
  get: shape(
    {
      fields: {
        get: text.required("Passes if `kubectl get` finds something with these arguments, such as `pods -l app=web`.", ""),
        expect: parsable((source) => compileCondition(source, ["object", "objects", "lab"])).optional(
          "CEL that must be true for each `object`. `objects` is the whole list, without objects that are being deleted. `lab` is as in a `lab` check.",
        ),
        expected: text.optional('Completes "Expected ..." after the values that a failed `expect` has found.'),
      },
    },
    ({ get, expect = "true", expected }) => ({ type: "get", args: words(get), expression: expect, expected }),
  ),
  absent: shape(
    { fields: { absent: matching("KIND/NAME", /^[\w.]+\/\S/).required("Passes if the object does not exist.", "") } },
    ({ absent }) => ({
      type: "absent",
      args: words(absent),
    }),
  ),
  lab: shape(
    {
      fields: {
        lab: parsable((source) => compileCondition(source, ["lab"])).required(
          "CEL that must be true for `lab`, which has the `processes`, `nodes` and `faults` of `lenj status -o json`.",
          "",
        ),
      },
    },
    ({ lab }) => ({ type: "lab", expression: lab }),
  ),
  can: shape(
    { fields: { can: text.required("Passes if `kubectl auth can-i` allows this, such as `list pods`.", ""), as } },
    ({ can, as }) => ({
      type: "access",
      args: words(can),
      user: as,
      isAllowed: true,
    }),
  ),
  cannot: shape({ fields: { cannot: text.required("Passes if `kubectl auth can-i` denies this.", ""), as } }, ({ cannot, as }) => ({
    type: "access",
    args: words(cannot),
    user: as,
    isAllowed: false,
  })),
  only: shape(
    {
      fields: {
        only: permissionLines.required(
          "Passes if the user can do nothing else in the lesson's namespace, and nothing elsewhere, beyond what every account can.",
          "",
        ),
        as,
      },
    },
    ({ only, as }) => policyOf(only, as, true),
  ),
  never: shape(
    { fields: { never: permissionLines.required("Passes if the user can do none of this, to any object in any namespace.", ""), as } },
    ({ never, as }) => policyOf(never, as, false),
  ),
  run: shape(
    {
      fields: {
        run: text.required(
          "A script that must succeed, and may change the cluster. It runs only after the other checks have passed, and has [three more commands](../course/teaching.md#test-behaviour).",
          "",
        ),
        undo: text.optional("A script that runs afterwards, also after a failure or Ctrl-C. It has none of the first one's variables."),
      },
    },
    ({ run, undo }) => ({ type: "run", script: run, undo }),
  ),
  exec: shape(
    {
      fields: {
        exec: text.required("A pod, such as `client` or `deployment/web -c app`.", ""),
        command: text.required("A script that must succeed in it.", ""),
        output,
      },
    },
    ({ exec, ...rest }) => ({ type: "exec", args: words(exec), ...rest }),
  ),
  logs: shape({ fields: { logs: text.required("What to read the log of, such as `job/report`.", ""), output } }, ({ logs, output }) => ({
    type: "logs",
    args: words(logs),
    output,
  })),
};

export const lessonCheckFormat = shape(
  {
    title: "Lesson check",
    oneOf: types,
    fields: {
      message: text.required("Students see it while the check fails, above what was found. Describe the goal and not the cause.", ""),
    },
  },
  ({ message }, reader) => ({ ...readOneOf(reader, types, undefined), message }) as Check,
);

export function readChecks(file: UnitFile, section: Details): Check[] {
  return readYAMLSection(file, section, "check", (root, problems) => {
    const reader = new FieldReader(root, [], problems);
    const checks = reader.mappings("check", checksMax, (one) => lessonCheckFormat.read(one));
    if (checks.length === 0 && problems.length === 0) reader.report(["check"], "needs at least one entry");
    return checks;
  });
}

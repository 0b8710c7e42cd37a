// The commands that issue credentials: create token and certificate.
import { messageOf } from "@lenj/base";
import { ApiError, resources } from "@lenj/client";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { pathOf } from "../api/api.js";
import { fetchTargets } from "../api/targets.js";
import { quote, UsageError } from "../cli/errors.js";
import { fileFlags, outputFlags, type Subcommand } from "../cli/subcommand.js";

export const createToken: Subcommand = {
  name: "create token",
  usage: "SERVICE_ACCOUNT",
  summary: "Request a token for a ServiceAccount",
  flags: {
    "--audience=NAME": "audience of the token (default: the API server); repeatable",
    "--duration=DURATION": "lifetime of the token (default: the server's choice)",
    "--bound-object-kind=KIND": "Node, Pod or Secret whose deletion invalidates the token",
    "--bound-object-name=NAME": "name of that object",
    "--bound-object-uid=UID": "UID of that object",
    ...outputFlags,
  },
  async run(call) {
    const { flags, args, io } = call;
    if (args.length !== 1) throw new UsageError(`exactly one NAME is required, got ${args.length}`);
    const kind = flags.choice("bound-object-kind", ["Node", "Pod", "Secret"]);
    if ((kind !== undefined) !== flags.has("bound-object-name"))
      throw new Error("--bound-object-kind and --bound-object-name must be used together");
    const spec = {
      audiences: flags.all("audience"),
      expirationSeconds: (flags.durationMs("duration") ?? 0) / 1000 || undefined,
      boundObjectRef: kind && { apiVersion: "v1", kind, name: flags.text("bound-object-name"), uid: flags.text("bound-object-uid") },
    };
    const path = pathOf({ type: resources.serviceAccounts, namespace: call.namespace, name: args[0], subresource: "token" });
    const response = await call.api
      .json<{ status: { token: string } }>("POST", path, { body: { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec } })
      .catch((error: unknown) => {
        const reason = "this API server has no key to sign tokens. Start a lab with lenj up, or act as the ServiceAccount with";
        const advice = `${reason} --as=system:serviceaccount:${call.namespace}:${args[0]}.`;
        throw new Error(`failed to create token: ${error instanceof ApiError && error.code === 405 ? advice : messageOf(error)}`);
      });
    io.stdout(call.printer?.(response) ?? response.status.token + (io.terminal ? "\n" : ""));
  },
};

function decide(verb: "Approve" | "Deny", type: "Approved" | "Denied", opposite: string): Subcommand {
  const name = `certificate ${verb.toLowerCase()}`;
  return {
    name,
    usage: "NAME...",
    summary: `${verb} CertificateSigningRequests`,
    flags: { ...fileFlags, ...outputFlags },
    async run(call) {
      if (call.args.length === 0 && !call.hasManifests) throw new Error("one or more CSRs must be specified as <name> or -f <filename>");
      const names = call.args.map((arg) => (arg.includes("/") ? arg : `certificatesigningrequests/${arg}`));
      for (const target of await fetchTargets<certificatesv1.CertificateSigningRequest>(call, names)) {
        let { object } = target;
        if (object.kind !== "CertificateSigningRequest") throw new Error(`${quote(target.name)} is not a CertificateSigningRequest`);
        const conditions = object.status?.conditions ?? [];
        if (conditions.some((one) => one.type === opposite))
          throw new Error(`certificate signing request ${quote(target.name)} is already ${opposite}`);
        if (!conditions.some((one) => one.type === type)) {
          const message = `This CSR was ${type.toLowerCase()} by kubectl ${name}.`;
          const status = { ...object.status, conditions: [...conditions, { type, status: "True", reason: `Kubectl${verb}`, message }] };
          object = await call.api.json("PUT", pathOf({ ...target, subresource: "approval" }), { body: { ...object, status } });
        }
        call.report(object, type.toLowerCase());
      }
    },
  };
}

export const certificateCommands: readonly Subcommand[] = [decide("Approve", "Approved", "Denied"), decide("Deny", "Denied", "Approved")];

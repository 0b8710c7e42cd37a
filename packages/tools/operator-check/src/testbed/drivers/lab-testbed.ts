// A running lab as the testbed. The operator runs on the lab's network, where it reaches pods, Services and the cluster's DNS.
import { type KubeObject, resources } from "@lenj/client";
import { addressPlan, rangesOf } from "@lenj/lab";
import { insideNetwork } from "@lenj/lab/backends";
import { readOwnLab } from "@lenj/lab/drivers";
import type { authenticationv1 } from "@lenj/proto/k8s";
import { type Check, CheckError } from "../../check.js";
import type { Testbed, TestbedOptions, Upstream } from "../../testbed.js";
import { Administrator } from "../administrator.js";
import { crdsOf, nameOf } from "../objects.js";
import { uidOf } from "../ownership.js";
import { mapWebhooks } from "../webhook-configs.js";
import { commandRunner, commonParts, setupError, upstreamOf } from "./common.js";
import { type Installation, install, notOursError } from "./lab-installation.js";
import { LabRun } from "./lab-run.js";
import { startWebhookRelay, type WebhookRelay } from "./webhook-relay.js";

const tokenSeconds = 24 * 3_600;
const installations = new WeakMap<Check, Installation>();

/** Goes before the command of a process that calls startLabTestbed. */
export async function labCommandPrefix(state: string): Promise<string[]> {
  const lab = readOwnLab(state);
  if (lab.config.containers !== undefined || lab.config.backend === "process")
    throw new CheckError(
      `--lab needs a lab of the namespaces backend, which the lab in ${lab.paths.state} is not. Run the check without --lab.`,
    );
  return insideNetwork(lab, []);
}

export async function startLabTestbed(check: Check, state: string, { directory, onChange }: TestbedOptions): Promise<Testbed> {
  const installation = installations.get(check) ?? (await install(check, state));
  installations.set(check, installation);
  const { client, config, installed, lab } = installation;
  const relay = await startWebhookRelay(check.webhooks, directory, addressPlan.address);
  const run = new LabRun(check, installation, await lab.openSession());
  const administrator = new Administrator({
    client,
    discover: async () => run.served,
    run: commandRunner(check, directory, config),
    onCreated: run.claim,
    guard: (object) => {
      const isOwn = run.ownership.isOwn(object) || [...installed, ...run.ownership.remaining].map(uidOf).includes(uidOf(object));
      if (!isOwn) throw notOursError(object);
    },
  });
  const close = async (): Promise<void> => {
    relay.close();
    // The operator has stopped, and objects that need its conversion webhook could not be deleted.
    const converted = crdsOf(check.setup).filter(({ spec }) => spec?.conversion?.webhook);
    const applied = converted.map((crd) =>
      administrator.apply(
        mapWebhooks(crd, () => undefined),
        check.namespace,
      ),
    );
    await Promise.allSettled(applied);
    await run.close();
  };
  try {
    await run.start();
    for (const object of check.setup.filter(
      (one) => one.kind !== "Namespace" && `${one.kind}/${nameOf(one).name}` !== "ServiceAccount/default",
    ))
      await administrator
        .apply(redirect(object, relay), check.namespace)
        .catch((error) => Promise.reject(setupError(check, object, error)));
    await run.settle();
    run.onChange = onChange;
    return {
      ...commonParts(check, { directory, administrator, relay, nameserver: rangesOf(readOwnLab(state).config).dns }),
      upstream: await credentialsOf(check, installation),
      isVirtual: false,
      onCreated: run.claim,
      advance: () => run.settle(),
      close,
    };
  } catch (error) {
    await Promise.allSettled([close()]);
    throw error;
  }
}

function redirect(object: KubeObject, { endpoint, ca }: WebhookRelay): KubeObject {
  return mapWebhooks(object, ({ path = "/" }) => ({ url: `https://${endpoint.host}:${endpoint.port}${path}`, caBundle: btoa(ca) }));
}

async function credentialsOf({ serviceAccount }: Check, { client, config }: Installation): Promise<Upstream> {
  const administrator = upstreamOf(config);
  if (serviceAccount === undefined) return administrator;
  const request = {
    apiVersion: "authentication.k8s.io/v1",
    kind: "TokenRequest",
    spec: { audiences: [], expirationSeconds: tokenSeconds },
  };
  const { status } = await client.create<authenticationv1.TokenRequest>(resources.serviceAccounts, request, {
    ...serviceAccount,
    subresource: "token",
  });
  return { url: administrator.url, ca: administrator.ca, token: status?.token ?? "" };
}

// The three controllers of CertificateSigningRequests: one approves, one signs, one clears away.

import { attempt } from "@lenj/base";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import { type KubeObject, resources } from "@lenj/client";
import type { SigningRequest } from "@lenj/component-base/pki";
import { defineController, itself, PlanProblem, TerminalError, watch } from "@lenj/controller-runtime";
import type { authorizationv1, certificatesv1 } from "@lenj/proto/k8s";
import { certificateExpiryMs, readSigningAuthority } from "#signing";
import type { Controller, ControllerContext, Notary } from "../../controller-context.js";
import { approvalsFor, awaitsSignature, isPending, planApproval, planCleaning, planSignature, signingTerms } from "./plan.js";

type CSR = certificatesv1.CertificateSigningRequest;

const common = {
  component: "certificate-controller",
  resource: resources.certificateSigningRequests,
  apiVersion: "certificates.k8s.io/v1",
  kind: "CertificateSigningRequest",
} as const;

export function createCSRApprover(context: ControllerContext): Controller {
  const requests = context.informers.informer<CSR>(resources.certificateSigningRequests);
  return defineController(context, {
    ...common,
    name: "csrapproving",
    watches: [watch(requests, (csr) => (isPending(csr) ? itself(csr) : []))],
    observe: async (name, signal) => {
      const object = requests.lister.getByKey(name);
      if (object === undefined || !isPending(object)) return undefined;
      const approvals = approvalsFor(object, await parse(context, object));
      for (const { subresource, message } of approvals)
        if (await mayCreate(context, object, subresource, signal)) return { object, message, nowMs: context.clock.wallMs() };
      // No event tells when the requester gets the permission.
      if (approvals.length > 0) throw new PlanProblem("the requester is not allowed to get a kubelet's client certificate");
      return undefined;
    },
    retryDelay: { baseMs: 200, maxMs: 1_000_000 },
    plan: planApproval,
  });
}

export function createCSRSigner(context: ControllerContext): Controller {
  const { clock, config } = context;
  const requests = context.informers.informer<CSR>(resources.certificateSigningRequests);
  return defineController(context, {
    ...common,
    name: "csrsigning",
    watches: [watch(requests, (csr) => (awaitsSignature(csr) ? itself(csr) : []))],
    observe: async (name) => {
      const object = requests.lister.getByKey(name);
      if (object === undefined || !awaitsSignature(object)) return undefined;
      const nowMs = clock.wallMs();
      const terms = signingTerms(object, await parse(context, object), { durationMs: config.clusterSigningDurationMs, nowMs });
      if ("problem" in terms) return { object, outcome: terms, nowMs };
      return { object, outcome: { certificate: await notaryOf(context).sign(textOf(object), terms) }, nowMs };
    },
    plan: planSignature,
  });
}

export function createCSRCleaner(context: ControllerContext): Controller {
  const requests = context.informers.informer<CSR>(resources.certificateSigningRequests);
  return defineController(context, {
    ...common,
    name: "csrcleaner",
    watches: [watch(requests, itself)],
    observe: (name) => {
      const object = requests.lister.getByKey(name);
      return object === undefined ? undefined : { object, expiresAtMs: expiryOf(object), nowMs: context.clock.wallMs() };
    },
    plan: planCleaning,
  });
}

/** The X.509 library costs memory that a cluster without requests never needs. */
const loadPKI = (): Promise<typeof import("@lenj/component-base/pki")> => import("@lenj/component-base/pki");

/** The authority's files are read for each certificate, so that a renewed one needs no restart. */
const notaryOf = ({ notary, config }: ControllerContext): Notary =>
  notary ?? {
    read: async (pem) => (await loadPKI()).parseSigningRequest(pem),
    sign: async (pem, terms) => (await loadPKI()).signCertificateRequest(await readSigningAuthority(config), pem, terms),
  };

const textOf = ({ spec }: CSR): string => decodeUTF8(decodeBase64(spec.request));

/** The spec never changes, so what cannot be read now never can. */
async function parse(context: ControllerContext, csr: CSR): Promise<SigningRequest> {
  try {
    return await notaryOf(context).read(textOf(csr));
  } catch (error) {
    throw new TerminalError(`unable to parse csr ${JSON.stringify(csr.metadata?.name ?? "")}: ${(error as Error).message}`);
  }
}

async function mayCreate({ client }: ControllerContext, { spec }: CSR, subresource: string, signal: AbortSignal): Promise<boolean> {
  const review: authorizationv1.SubjectAccessReview & KubeObject = {
    apiVersion: "authorization.k8s.io/v1",
    kind: "SubjectAccessReview",
    spec: {
      user: spec.username ?? "",
      uid: spec.uid ?? "",
      groups: spec.groups ?? [],
      extra: spec.extra ?? {},
      resourceAttributes: {
        group: "certificates.k8s.io",
        version: "*",
        resource: "certificatesigningrequests",
        subresource,
        verb: "create",
      },
    },
  };
  return (await client.create(resources.subjectAccessReviews, review, { signal })).status?.allowed === true;
}

function expiryOf({ status }: CSR): number | undefined {
  if (!status?.certificate) return undefined;
  const { certificate } = status;
  // Another signer's certificate may be in any form; its age alone decides then.
  return attempt(() => certificateExpiryMs(decodeBase64(certificate)));
}

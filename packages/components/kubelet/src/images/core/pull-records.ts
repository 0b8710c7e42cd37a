// Decides whether a pod may use a cached image: it needs the credentials that the image was pulled with. Upstream: pkg/kubelet/images/pullmanager.
//
// R1. An image that this node's kubelets never pulled was put there by its administrator, for everyone.
// R2. One pulled without credentials is open to all pods; one pulled with a secret to pods that have that secret, or one with
//     the same credentials in it. Everyone else has to ask the registry again.

/** The secret that a credential came from, and what it was. */
export interface PullSecret {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly credentialHash: string;
}

export interface PullAccess {
  readonly kubernetesSecrets?: readonly PullSecret[];
  readonly nodePodsAccessible?: boolean;
}

/** Upstream's file format, so that either kubelet can take over from the other. */
export interface PulledRecord {
  readonly kind: "ImagePulledRecord";
  readonly apiVersion: "kubelet.config.k8s.io/v1beta1";
  readonly lastUpdatedTime: string;
  /** ID of the image. */
  readonly imageRef: string;
  /** By the image's name without tag and digest. */
  readonly credentialMapping?: Readonly<Record<string, PullAccess>>;
}

/** Secrets remembered for one name; pods with others ask the registry. */
export const secretsPerImageMax = 100;

/** R2. Undefined `record`: a kubelet began to pull the image and did not come to write down with what. */
export function mayUseImage(record: PulledRecord | undefined, image: string, secrets: readonly PullSecret[]): boolean {
  const access = record?.credentialMapping?.[repositoryOf(image)];
  if (access === undefined) return false;
  if (access.nodePodsAccessible === true) return true;
  return (access.kubernetesSecrets ?? []).some((known) =>
    secrets.some((own) => own.credentialHash === known.credentialHash || isSameSecret(own, known)),
  );
}

/** The record after a pull of `image` with `secret`, or without credentials. */
export function recordPull(
  before: PulledRecord | undefined,
  pull: { readonly image: string; readonly imageRef: string; readonly secret: PullSecret | undefined; readonly now: string },
): PulledRecord {
  const repository = repositoryOf(pull.image);
  const access = before?.credentialMapping?.[repository] ?? {};
  const { secret } = pull;
  const after: PullAccess =
    secret === undefined || access.nodePodsAccessible === true
      ? { nodePodsAccessible: true }
      : {
          kubernetesSecrets: [secret, ...(access.kubernetesSecrets ?? []).filter((known) => !isSameSecret(known, secret))].slice(
            0,
            secretsPerImageMax,
          ),
        };
  return {
    kind: "ImagePulledRecord",
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    lastUpdatedTime: pull.now,
    imageRef: pull.imageRef,
    credentialMapping: { ...before?.credentialMapping, [repository]: after },
  };
}

function isSameSecret(left: PullSecret, right: PullSecret): boolean {
  return left.uid === right.uid && left.namespace === right.namespace && left.name === right.name;
}

function repositoryOf(image: string): string {
  return image.replace(/@.*$/, "").replace(/:[^/:]*$/, "");
}

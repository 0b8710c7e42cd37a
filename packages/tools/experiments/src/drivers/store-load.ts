// The command line and variables of the built-in client for an entry of `load.stores`.
import { programFile } from "@lenj/base/programs";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClientLoad } from "../experiment.js";

export interface ClientProgram {
  readonly argv: readonly string[];
  readonly variables: NodeJS.ProcessEnv;
}

/** Throws Error if the password cannot be read. */
export async function programOfClient(
  { name, namespace, argv, store }: ClientLoad,
  client: ApiClient,
  signal: AbortSignal,
): Promise<ClientProgram> {
  // Python buffers a pipe, which would delay the lines but not reorder them.
  if (store === undefined) return { argv, variables: { PYTHONUNBUFFERED: "1" } };
  const { passwordFrom, ...access } = store;
  const readPassword = async (reference: string): Promise<string> => {
    const [secret = "", key = ""] = reference.split("/");
    const { data = {} } = await client.get<corev1.Secret>(resources.secrets, { namespace, name: secret }, { signal });
    if (data[key] === undefined) throw new Error(`Secret ${secret} has only the keys ${Object.keys(data).join(", ")}`);
    return Buffer.from(data[key], "base64").toString();
  };
  const password = await (passwordFrom &&
    readPassword(passwordFrom).catch((cause: Error) => {
      throw new Error(`Cannot read the password of ${name}: ${cause.message}`, { cause });
    }));
  return {
    argv: [process.execPath, programFile("experiments/dist/bin/store-client.js")],
    variables: { STORE_ACCESS: JSON.stringify({ password, ...access }) },
  };
}

// A port of the machine that leads to a Service of the lab. Pure.

export interface PublishedPort {
  /** On 127.0.0.1. */
  readonly port: number;
  readonly target: PublishedTarget;
}

/** A node port, or a Service by name; without a port its first one. */
export type PublishedTarget =
  { readonly nodePort: number } | { readonly namespace: string; readonly service: string; readonly port?: number };

const isPort = (port: number): boolean => port >= 1 && port <= 65_535;

/** "8080:30080", "8080:web", "8080:shop/web:80"; undefined for anything else. */
export function publishedPortOf(text: string): PublishedPort | undefined {
  const match = /^(\d{1,5}):(?:(\d{1,5})|(?:([a-z0-9-]+)\/)?([a-z][a-z0-9-]*)(?::(\d{1,5}))?)$/.exec(text);
  if (match === null) return undefined;
  const [port, nodePort] = [Number(match[1]), Number(match[2])];
  const servicePort = match[5] === undefined ? undefined : Number(match[5]);
  if (!isPort(port) || (match[2] !== undefined && !isPort(nodePort)) || (servicePort !== undefined && !isPort(servicePort)))
    return undefined;
  if (match[2] !== undefined) return { port, target: { nodePort } };
  const target = { namespace: match[3] ?? "default", service: match[4] as string };
  return { port, target: servicePort === undefined ? target : { ...target, port: servicePort } };
}

export function formatPublishedPort({ port, target }: PublishedPort): string {
  if ("nodePort" in target) return `${port}:${target.nodePort}`;
  return `${port}:${target.namespace}/${target.service}${target.port === undefined ? "" : `:${target.port}`}`;
}

/** What its listener is called between \`lenj up\` and the supervisor. */
export const publishedListener = (port: number): string => `publish-${port}`;

import type { Check } from "../experiment.js";

export interface HTTPRequest extends Pick<Check<"http">, "url" | "method" | "headers" | "send"> {
  /** Replaces that of the URL, without being normalized. */
  readonly path?: string;
}

export interface HTTPResponse {
  readonly status: number;
  readonly body: string;
}

export function addressOfURL(url: string): string {
  const { hostname, port, protocol } = new URL(url);
  return `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
}

export function addressOfCheck(check: Check): string | undefined {
  if ("url" in check) return addressOfURL(check.url);
  return "address" in check ? check.address : undefined;
}

/** Whether HOST:PORT is on the user's host. */
export const isLoopback = (address: string): boolean => /^(localhost|127(\.\d+){3}):/.test(address);

export const methodOf = ({ method, send }: HTTPRequest): string => method ?? (send === undefined ? "GET" : "POST");

/** It changes nothing, so it can be repeated (RFC 9110, 9.2.1). */
export const isSafe = (request: HTTPRequest): boolean => /^(GET|HEAD|OPTIONS)$/i.test(methodOf(request));

export class StatusError extends Error {
  constructor(readonly status: number) {
    super(`status ${status}`);
  }
}

/** Throws unless the status is one of `statuses`, or by default one that a kubelet's probe accepts. */
export function checkStatus(status: number, statuses?: readonly number[]): void {
  if (!(statuses?.includes(status) ?? (status >= 200 && status < 400))) throw new StatusError(status);
}

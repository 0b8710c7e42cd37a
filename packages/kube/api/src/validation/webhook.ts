// Addresses of webhooks, wherever an object names one. Source: k8s.io/apiserver pkg/util/webhook/validation.go.
import { type FieldError, type FieldPath, invalid, isDNS1123Subdomain, isPortNumber, required } from "@lenj/apimachinery";

export interface WebhookService {
  readonly name?: string | undefined;
  readonly namespace?: string | undefined;
  readonly path?: string | undefined;
  readonly port?: number | undefined;
}

const form = "; desired format: https://host[/path]";

export function checkWebhookURL(text: string, path: FieldPath): FieldError[] {
  const [, scheme = "", rest = text] = /^([a-zA-Z][a-zA-Z0-9+.-]*):(.*)$/s.exec(text) ?? [];
  const [beforeFragment = "", fragment = ""] = rest.split(/#(.*)/s);
  const [beforeQuery = "", query = ""] = beforeFragment.split(/\?(.*)/s);
  const authority = /^\/\/([^/]*)/.exec(beforeQuery)?.[1] ?? "";
  const at = authority.lastIndexOf("@");
  const host = authority.slice(at + 1);
  const port = /:([^:\]]*)$/.exec(host)?.[1];
  if (port !== undefined && !/^\d*$/.test(port)) {
    const why = `parse ${JSON.stringify(text)}: invalid port ${JSON.stringify(`:${port}`)} after host`;
    return [required(path, `url must be a valid URL: ${why}${form}`)];
  }
  const stray = /[ \\^`{|}]/.exec(host)?.[0];
  const escaped = /%(?![0-9a-f]{2}).{0,2}/is.exec(beforeQuery)?.[0];
  if (stray !== undefined || escaped !== undefined) {
    const why =
      stray === undefined ? `invalid URL escape ${JSON.stringify(escaped)}` : `invalid character ${JSON.stringify(stray)} in host name`;
    return [required(path, `url must be a valid URL: parse ${JSON.stringify(text)}: ${why}${form}`)];
  }
  const errors: FieldError[] = [];
  if (scheme.toLowerCase() !== "https") errors.push(invalid(path, scheme, `'https' is the only allowed URL scheme${form}`));
  if (host === "") errors.push(invalid(path, "", `host must be specified${form}`));
  if (at >= 0) errors.push(invalid(path, authority.slice(0, at), "user information is not permitted in the URL"));
  if (fragment !== "") errors.push(invalid(path, fragment, "fragments are not permitted in the URL"));
  if (query !== "") errors.push(invalid(path, query, "query parameters are not permitted in the URL"));
  return errors;
}

export function checkWebhookService(service: WebhookService, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  if (!service.name) errors.push(required(path.child("name")));
  if (!service.namespace) errors.push(required(path.child("namespace")));
  const port = service.port ?? 443;
  const messages = isPortNumber(port);
  if (messages.length > 0) errors.push(invalid(path.child("port"), port, `port is not valid: ${messages.join(", ")}`));
  return [...errors, ...checkServicePath(service.path ?? "", path.child("path"))];
}

function checkServicePath(text: string, path: FieldPath): FieldError[] {
  if (text === "" || text === "/") return [];
  if (text === "//") return [invalid(path, text, "segment[0] may not be empty")];
  const errors = text.startsWith("/") ? [] : [invalid(path, text, "must start with a '/'")];
  const steps = text.slice(1).replace(/\/$/, "").split("/");
  return [
    ...errors,
    ...steps.flatMap((step, i) => {
      if (step === "") return [invalid(path, text, `segment[${i}] may not be empty`)];
      return isDNS1123Subdomain(step).map((message) => invalid(path, text, `segment[${i}]: ${message}`));
    }),
  ];
}

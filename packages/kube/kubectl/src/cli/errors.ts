// Errors as kubectl words them. Scripts and search engines match on these texts.
import { messageOf } from "@lenj/base";
import { ApiError } from "@lenj/client";

/** A mistake in the command line. The message is followed by a pointer to the command's help. */
export class UsageError extends Error {}

/** An error that is printed without the "error: " prefix. */
export class PlainError extends Error {}

export const quote = (text: string): string => JSON.stringify(text);

export function unsupported(what: string, advice = "Use the real kubectl with a lab (lenj up)."): Error {
  return new Error(`the built-in kubectl does not support ${what}. ${advice}`);
}

/** Changes the message, and keeps the status of an API error. */
export function reword(error: unknown, change: (message: string) => string): Error {
  const message = change(messageOf(error));
  return error instanceof ApiError ? new ApiError({ ...error.status, message }) : new Error(message);
}

/** For `catch`: names the manifest that a request came from. */
export function failedWhen(action: string, source: string | undefined): (error: unknown) => never {
  return (error) => {
    throw source === undefined ? error : reword(error, (message) => `error when ${action} ${quote(source)}: ${message}`);
  };
}

/** For `catch`: puts `prefix` before the message, in place of the API status. */
export function failedTo(prefix: string): (error: unknown) => never {
  return (error) => {
    throw new Error(`${prefix} ${messageOf(error)}`);
  };
}

export function formatErrors(errors: readonly unknown[], commandPath: string): string {
  const [error] = errors;
  if (errors.length > 1) return errors.map((one) => (one instanceof ApiError ? formatApiError(one) : messageOf(one))).join("\n");
  if (error instanceof ApiError) return error.reason === "Invalid" ? formatInvalid(error) : formatApiError(error);
  if (error instanceof PlainError) return error.message;
  return `error: ${messageOf(error)}${error instanceof UsageError ? `\nSee '${commandPath} -h' for help and examples` : ""}`;
}

function formatApiError({ code, reason, message }: ApiError): string {
  if (code === 0) return `Unable to connect to the server: ${message}`;
  if (reason === "Unauthorized") return `error: You must be logged in to the server (${message})`;
  return `Error from server${reason && ` (${reason})`}: ${message}`;
}

function formatInvalid({ status: { details }, message }: ApiError): string {
  const subject = details?.kind || details?.name ? `${details.kind ?? ""} ${quote(details.name ?? "")}` : "request";
  const causes = [...new Set(details?.causes?.map((cause) => `${cause.field ?? ""}: ${cause.message}`))];
  if (causes.length > 1) return `The ${subject} is invalid: \n* ${causes.join("\n* ")}`;
  return `The ${subject} is invalid: ${causes[0] ?? message}`;
}

import { type FieldError, field, newBadRequest, newInvalid } from "@lenj/apimachinery";
import { parseTime } from "@lenj/apimachinery/schema";
import { messageOf } from "@lenj/base";
import { parseInteger } from "../core/list-options.js";

/** The options of the gRPC method Logs, which can select a stream. REST cannot, because the gate PodLogsQuerySplitStreams is off. */
export class RPCLogQuery extends URLSearchParams {}

/** Throws StatusError Invalid naming every wrong option of a log request. Source: pkg/apis/core/validation ValidatePodLogOptions. */
export function validateLogOptions(query: URLSearchParams, podName: string): void {
  const since = query.get("sinceTime");
  try {
    if (since) parseTime(since);
  } catch (error) {
    throw newBadRequest(messageOf(error));
  }
  const errors: FieldError[] = [];
  const positive = (name: string, minimum: number, text: string): void => {
    const value = parseInteger(query.get(name));
    if (value !== undefined && value < minimum) errors.push(field.invalid(name, value, text));
  };
  positive("tailLines", 0, "must be greater than or equal to 0");
  positive("limitBytes", 1, "must be greater than 0");
  if (query.get("sinceSeconds") && query.get("sinceTime"))
    errors.push(field.forbidden("", "at most one of `sinceTime` or `sinceSeconds` may be specified"));
  else positive("sinceSeconds", 1, "must be greater than 0");
  if (query.has("stream") && !(query instanceof RPCLogQuery)) errors.push(field.forbidden("stream", "may not be specified"));
  if (errors.length > 0) throw newInvalid({ group: "", kind: "PodLogOptions" }, podName, errors);
}

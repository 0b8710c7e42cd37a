import { type ApiError, apiErrorFromBody } from "../errors.js";
import { type RawResponse, readBody } from "./transport.js";

/** Reads the body of a response that has an error status. */
export async function readError(response: RawResponse): Promise<ApiError> {
  return apiErrorFromBody(response.status, await readBody(response));
}

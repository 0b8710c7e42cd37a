// The Kubernetes REST API below the typed client, for tools that need Tables, logs, exec or arbitrary paths.

export interface RawRequest {
  readonly method: string;
  /** With the query: "/api/v1/pods?watch=true". */
  readonly path: string;
  /** Names are in lower case. */
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  readonly body?: string;
  /** Also ends the body of the response, which then throws the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface RawResponse {
  readonly status: number;
  /** Names are in lower case. Repeated headers are joined with ", ". */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: AsyncIterable<string>;
}

export interface ExecRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container?: string;
  readonly command: readonly string[];
  /** The pod's side echoes and edits the input, and ends lines with CR LF. */
  readonly tty?: boolean;
  readonly sizes?: AsyncIterable<{ readonly columns: number; readonly rows: number }>;
  readonly stdin?: AsyncIterable<string>;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  readonly headers?: RawRequest["headers"];
  readonly signal?: AbortSignal;
}

export interface RawTransport {
  /** Resolves for every HTTP status. Rejects if no API server responds. */
  request(request: RawRequest): Promise<RawResponse>;
  /** Resolves with the exit code. Rejects with the API server's error if the command cannot start. */
  exec(request: ExecRequest): Promise<number>;
}

export async function readBody({ body }: RawResponse): Promise<string> {
  let text = "";
  for await (const chunk of body) text += chunk;
  return text;
}

// Lines of container log files in the CRI form: "<time> <stream> <tags> <text>". Upstream: kuberuntime/logs.
export interface LogLine {
  /** As the runtime wrote it: RFC 3339 with up to nine digits of fraction. */
  readonly time: string;
  readonly stream: "stdout" | "stderr";
  /** The rest of the line follows in the next one. */
  readonly partial: boolean;
  readonly text: string;
}

/** Reads one line without its newline; undefined when it is not in the form. */
export function parseLogLine(line: string): LogLine | undefined {
  const [head, time = "", stream, tag] = /^([^ ]*) (stdout|stderr) ([PF])(?::[^ ]*)?(?: |$)/.exec(line) ?? [];
  return head === undefined
    ? undefined
    : { time, stream: stream as LogLine["stream"], partial: tag === "P", text: line.slice(head.length) };
}

/** For the log of a lab's component. A line that does not begin with a time, as in a stack trace, has that of the line before it. */
export function componentLineParser(): (line: string) => LogLine {
  let time = "1970-01-01T00:00:00Z";
  return (text) => {
    time = /^(?:\{"time":")?(\d{4}-[\d-]+T[\d:.]+Z)/.exec(text)?.[1] ?? time;
    return { time, stream: "stderr", partial: false, text };
  };
}

export interface LogOptions {
  readonly follow: boolean;
  readonly timestamps: boolean;
  readonly tailLines: number | undefined;
  readonly limitBytes: number | undefined;
  /** Lines older than this are left out; epoch milliseconds. */
  readonly sinceMs: number | undefined;
  readonly stream: "All" | "Stdout" | "Stderr";
}

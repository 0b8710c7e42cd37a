// Finds errors in the logs of Lenj's components (JSON or text), of upstream's (klog), of etcd and of containerd. Pure.

const lengthMax = 400;

interface LogError {
  readonly text: string;
  /** As the log gives it. */
  readonly time: string;
}

interface LogLine extends LogError {
  /** "retry": a warning that carries an error, as components log what they will try again. */
  readonly severity: "error" | "retry" | "other";
}

const linesOf = (log: string): string[] => log.split("\n").filter((line) => line.trim() !== "");
const shorten = (text: string): string => (text.length <= lengthMax ? text : `${text.slice(0, lengthMax)}...`);

/** The lines at level error. */
export const errorsIn = (log: string): string[] => linesOf(log).filter((line) => parseLine(line)?.severity === "error");

/** The last thing that failed in a process that keeps running. `sinceMs` leaves out earlier lines, if their time has a year. */
export function lastError(log: string, sinceMs = 0): LogError | undefined {
  for (const line of linesOf(log).reverse()) {
    const { severity = "other", text = "", time = "" } = parseLine(line) ?? {};
    if (/^\d{4}-/.test(time) && Date.parse(time) < sinceMs) return undefined;
    if (severity !== "other") return { text: shorten(text), time };
  }
  return undefined;
}

/** Why a process exited: its last error or its last plain line that is not part of a stack, whichever came later. */
export function lastWords(log: string): string | undefined {
  const lines = linesOf(log);
  const plain = lines.findLast((line) => !line.startsWith("{") && parseLine(line) === undefined && !/^\s|^Node\.js v|^}$/.test(line));
  const error = errorsIn(log).at(-1);
  const isPlainLast = error === undefined || (plain !== undefined && lines.lastIndexOf(plain) > lines.lastIndexOf(error));
  const found = isPlainLast ? plain : parseLine(error)?.text;
  return found && shorten(found);
}

function parseLine(line: string): LogLine | undefined {
  if (line.startsWith("{")) return parseJSON(line);
  const klog = /^([IWEF])(\d{4} [\d:.]+) +\d+ \S+\] (.*)/.exec(line);
  if (klog !== null) return { severity: /[EF]/.test(klog[1] ?? "") ? "error" : "other", time: klog[2] ?? "", text: klog[3] ?? "" };
  const [, time, level = "", text = ""] =
    /^(\d{4}-\S+Z) ([A-Z]+) +\S+: (.*)/.exec(line) ?? /^time="([^"]+)" level=(\w+) msg=(.*)/.exec(line) ?? [];
  if (time === undefined) return undefined;
  return { severity: severityOf(level.toLowerCase(), text.includes(" error=")), time, text: text.split("\\n")[0] ?? "" };
}

function parseJSON(line: string): LogLine | undefined {
  try {
    const { level, time, ts, message, msg, error = "" } = JSON.parse(line) as Record<string, unknown>;
    // An error is logged with its stack; the first line is what it says, after the name of its class.
    const reason = (typeof error === "string" ? error : JSON.stringify(error)).split("\n")[0]?.replace(/^\w*Error: /, "") ?? "";
    const text = [message ?? msg, reason].filter(Boolean).join(": ");
    return { severity: severityOf(String(level), reason !== ""), time: String(time ?? ts ?? ""), text };
  } catch {
    return undefined; // The line was cut off.
  }
}

const severityOf = (level: string, hasError: boolean): LogLine["severity"] =>
  ["error", "fatal", "panic"].includes(level) ? "error" : level.startsWith("warn") && hasError ? "retry" : "other";

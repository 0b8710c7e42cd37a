/** A line of /proc/PID/mountinfo. See proc_pid_mountinfo(5). */
export interface Mount {
  readonly id: string;
  readonly device: string;
  /** The directory of the file system that appears at `point`. */
  readonly root: string;
  readonly point: string;
  readonly type: string;
  readonly source: string;
}

/** The kernel writes blanks and backslashes in octal. */
const unescapeField = (text: string): string => text.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)));

export const parseMountInfo = (text: string): Mount[] =>
  (text.match(/[^\n]+/g) ?? []).map((line) => {
    const [id = "", , device = "", root = "", point = "", ...rest] = line.split(" ").map(unescapeField);
    const [type = "", source = ""] = rest.slice(rest.indexOf("-") + 1);
    return { id, device, root, point, type, source };
  });

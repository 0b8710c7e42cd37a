// Why a process ended, in its own words: from the end of what it wrote. Pure.

const lengthMax = 400;

/** The last error among lines of JSON, else the last line of plain text that is not of a stack; undefined when neither is there. */
export function lastWords(log: string): string | undefined {
  const lines = log.split("\n").filter((line) => line.trim() !== "");
  const errors = lines.flatMap((line) => errorOf(line) ?? []);
  const found = errors.at(-1) ?? lines.findLast((line) => !line.startsWith("{") && !/^\s|^Node\.js v/.test(line));
  return found === undefined || found.length <= lengthMax ? found : `${found.slice(0, lengthMax)}...`;
}

function errorOf(line: string): string | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    const { level, message = "", error = "" } = JSON.parse(line) as { level?: string; message?: string; error?: unknown };
    if (level !== "error") return undefined;
    // An error is logged with its stack; the first line is what it says, after the name of its class.
    const reason = (typeof error === "string" ? error : JSON.stringify(error)).split("\n")[0]?.replace(/^\w*Error: /, "") ?? "";
    return reason === "" ? message : `${message}: ${reason}`;
  } catch {
    return undefined; // The line was cut off.
  }
}

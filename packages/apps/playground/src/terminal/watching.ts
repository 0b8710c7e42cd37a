// Recognizes the commands that a user leaves running, and that can simply start again.

const watchers = [
  /^watch /,
  /^kubectl (.* )?(get|events) (.* )?(-w|--watch|--watch-only)( |$)/,
  /^(kubectl (.* )?logs|lenj (events|logs)|journalctl) (.* )?(-f|--follow)( |$)/,
  /^kubectl (.* )?port-forward /,
];

/** Only a single command counts. A longer script would repeat what it has done before. */
export function isWatching(script: string, aliases: ReadonlyMap<string, string>): boolean {
  const command = script.replace(/^\S+/, (name) => aliases.get(name) ?? name);
  return !/[;&|<>`\n]|\$\(| -- /.test(command) && watchers.some((pattern) => pattern.test(command));
}

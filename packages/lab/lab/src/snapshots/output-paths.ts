// Component flags that name a file or directory to write. A fork must not share those with its original. Pure.
import { flagOf } from "../topology/component-settings.js";
import type { Components } from "../topology/config.js";

/** Of Lenj's components and of upstream's. */
const outputFlags = ["audit-log-path", "log-outputs", "log-file", "log-dir", "archive-dir", "write-config-to"];

/** Moves every output into `directory`. `changed` lists the new flags as COMPONENT:--FLAG=VALUE. */
export function redirectOutputs(given: Components, directory: string): { components: Components; changed: string[] } {
  const changed: string[] = [];
  const redirect = (component: string, arg: string): string => {
    const [flag, value] = [flagOf(arg), /=(.*)/s.exec(arg)?.[1]];
    if (value === undefined || !outputFlags.includes(flag)) return arg;
    const prefix = `${component.replace("/", "_")}.`;
    const move = (path: string): string => {
      if (/^(-|default|stdout|stderr|systemd\/journal|\/dev\/.*|)$/.test(path)) return path;
      const name = path.split(/[/\\]/).findLast((part) => part !== "") ?? flag;
      return `${directory}/${name.startsWith(prefix) ? name : prefix + name}`;
    };
    const moved = `--${flag}=${(flag === "log-outputs" ? value.split(",") : [value]).map(move).join()}`;
    if (moved !== arg) changed.push(`${component}:${moved}`);
    return moved;
  };
  const entries = Object.entries(given).map(([name, settings]) => [
    name,
    { ...settings, ...(settings.args && { args: settings.args.map((arg) => redirect(name, arg)) }) },
  ]);
  return { components: Object.fromEntries(entries), changed };
}

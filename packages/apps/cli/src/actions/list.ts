// `lenj list`: the user's labs.

import { plural } from "@lenj/base";
import { knownLabs, type Lab, nameOfState, readLab, readLabPid } from "@lenj/lab/drivers";
import { formatTable } from "@lenj/lab-commands/table";

export function list(): void {
  const rows = knownLabs().map((state) => {
    let lab: Lab;
    try {
      lab = readLab(state);
    } catch (error) {
      process.stderr.write(`Warning: ${(error as Error).message}\n`);
      return [nameOfState(state) ?? "-", "damaged", "-", "-", state];
    }
    const isUp = readLabPid(lab) !== undefined;
    const { member, ports, nodes } = lab.config;
    return [
      nameOfState(state) ?? "-",
      isUp ? "up" : "down",
      member === undefined ? plural(nodes, "node") : `node ${member.name}`,
      member === undefined ? `127.0.0.1:${ports.apiserver}` : `${member.lab.address}:${member.lab.port}`,
      state,
    ];
  });
  process.stdout.write(
    rows.length === 0 ? "No labs: start one with `lenj up`\n" : formatTable(["NAME", "STATE", "SIZE", "API-SERVER", "DIRECTORY"], rows),
  );
}

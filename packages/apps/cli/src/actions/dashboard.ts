// `lenj dashboard`: serves the dashboard until Ctrl-C.
import { withDashboard } from "@lenj/dashboard/drivers/dashboard";
import { connectLab, readOwnLab } from "@lenj/lab/drivers";

export async function dashboard({ state, port = 0 }: { readonly state: string; readonly port?: number }): Promise<void> {
  const stored = readOwnLab(state);
  const lab = await connectLab(stored);
  try {
    await lab.status();
    const interrupted = new Promise<void>((resolve) => {
      for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
    });
    await withDashboard(stored, lab, port, (url) => {
      process.stdout.write(`Open this URL, which contains the access token:\n  ${url}\nCtrl-C stops the dashboard, not the lab.\n`);
      return interrupted;
    });
  } finally {
    lab.close();
  }
}

// `lenj dashboard`: serves the dashboard until Ctrl-C.
import { withDashboard } from "@lenj/dashboard/drivers/dashboard";

export function dashboard({ state, port = 0 }: { readonly state: string; readonly port?: number }): Promise<void> {
  return withDashboard(state, port, (url) => {
    const interrupted = new Promise<void>((resolve) => {
      for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
    });
    process.stdout.write(`Open this URL, which contains the access token:\n  ${url}\nCtrl-C stops the dashboard, not the lab.\n`);
    return interrupted;
  });
}

const pollMs = 200;

/** On Windows, envtest stops a server by killing the cmd.exe that runs its batch file. That does not end the child process. */
export function exitWithBatchFile(): void {
  if (process.platform !== "win32") return;
  const parent = process.ppid;
  setInterval(() => {
    try {
      process.kill(parent, 0);
    } catch {
      process.exit();
    }
  }, pollMs).unref();
}

/** What to listen on or connect to for the path of a Unix socket. On Windows, Node.js has named pipes instead. */
export const socketAddress = (path: string): string =>
  process.platform === "win32" ? `\\\\.\\pipe\\${path.split(/[\\/]/).slice(-2).join("-")}` : path;

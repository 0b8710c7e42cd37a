/** Fails an operation that needs the operating system. */
export function unavailableInBrowser(action: string): never {
  throw new Error(`Cannot ${action} in a browser. Use a lab instead (lenj up).`);
}

/** The message of whatever was thrown. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** The result of `read`, or undefined if it throws. With `isExpected`, other errors are thrown on. */
export function attempt<T>(read: () => T, isExpected: (error: unknown) => boolean = () => true): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isExpected(error)) return undefined;
    throw error;
  }
}

/** Whether `action` returns instead of throwing. It must be synchronous. */
export function succeeds(action: () => unknown): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}

/** For a promise's `catch`: turns the errors that one of `tests` accepts into undefined. */
export const ignoring =
  (...tests: readonly ((error: unknown) => boolean)[]) =>
  (error: unknown): undefined => {
    if (!tests.some((isExpected) => isExpected(error))) throw error;
  };

/** A message for users, with the code under which docs/reference/codes.md explains it. The entries are in docs/codes. */
export const coded = (code: string, message: string): string => `${message} [${code}]`;

/** A test for errors of the system, such as ENOENT, or others with a `code`. */
export const hasCode =
  (...codes: readonly (string | number)[]) =>
  (error: unknown): boolean =>
    codes.includes((error as { code?: string | number } | null | undefined)?.code ?? "");

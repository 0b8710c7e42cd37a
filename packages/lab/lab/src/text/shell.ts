/** One word of a POSIX shell, whatever it contains. */
export const quoteForShell = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** The same, for a command that a user reads. */
export const quoteIfNeeded = (word: string): string => (/^[\w./:=@,+-]+$/.test(word) ? word : quoteForShell(word));

/** Several failures in one text, each once, as clients know it from Go. At least one. */
export function joinProblems(problems: readonly string[]): string {
  const different = [...new Set(problems)];
  return different.length === 1 ? (different[0] as string) : `[${different.join(", ")}]`;
}

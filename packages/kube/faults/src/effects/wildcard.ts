/** Whether the whole text matches a pattern in which * is any text and ? is any character. Unlike a RegExp, it takes quadratic time at most. */
export function matchesWildcard(pattern: string, text: string): boolean {
  let [position, star, resumeAt] = [0, -1, 0];
  for (let at = 0; at < text.length;) {
    if (pattern[position] === "*") [star, resumeAt] = [position++, at];
    else if (pattern[position] === "?" || pattern[position] === text[at]) [position, at] = [position + 1, at + 1];
    else if (star >= 0) [position, at] = [star + 1, ++resumeAt];
    else return false;
  }
  return /^\**$/.test(pattern.slice(position));
}

/** As Go's url.ParseQuery, it leaves out a parameter with a bare semicolon or a broken escape. */
export function parseQuery(text: string): URLSearchParams {
  const sound = text.split("&").filter((pair) => !/;|%(?![\da-f]{2})/i.test(pair));
  return new URLSearchParams(sound.join("&"));
}

/** The target of an HTTP request. Never throws: `//x` is a path and not a host, and a target that is not a URL matches no route. */
export function requestURL({ url = "/" }: { readonly url?: string | undefined }): URL {
  return new URL(!url.startsWith("/") && URL.canParse(url) ? url : `http://localhost${url.startsWith("/") ? "" : "//"}${url}`);
}

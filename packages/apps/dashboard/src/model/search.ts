// The namespace filter and the search box. Pure.

export interface Searchable {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

export type Filter = (object: Searchable | undefined, ...texts: readonly (string | undefined)[]) => boolean;

/** Each word must occur in NAMESPACE/NAME or the other texts, or be a label as KEY=VALUE. Cluster-scoped objects pass any namespace. */
export function compileFilter(namespace: string, search: string): Filter {
  const words = search.split(/\s+/).filter((word) => word !== "");
  return (object = {}, ...texts) => {
    if (namespace !== "" && object.namespace && object.namespace !== namespace) return false;
    return words.every((word) => {
      const [key = "", value] = word.split("=");
      if (value !== undefined && object.labels?.[key] === value) return true;
      return [object.namespace ? `${object.namespace}/${object.name}` : object.name, ...texts].some((text) =>
        text?.toLowerCase().includes(word.toLowerCase()),
      );
    });
  };
}

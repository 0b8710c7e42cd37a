// Elements in one expression. Text goes in as text, never as markup.

type Attributes = Readonly<Record<string, string | undefined>>;

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly (Node | string)[]
): HTMLElementTagNameMap[K] {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined) made.setAttribute(name, value);
  made.append(...children);
  return made;
}

export function find<E extends HTMLElement = HTMLElement>(id: string): E {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`The page has no ${id}`);
  return found as E;
}

/** Touches the page only when there is something new. */
export function setText(node: Node, text: string): void {
  if (node.textContent !== text) node.textContent = text;
}

export function setAttribute(on: Element, name: string, value: string | undefined): void {
  if (value === undefined) on.removeAttribute(name);
  else if (on.getAttribute(name) !== value) on.setAttribute(name, value);
}

/** Keeps one child for each key, in order; what is not wanted any more goes. */
export function keep<T>(
  parent: HTMLElement,
  wanted: readonly T[],
  keyOf: (one: T) => string,
  make: (one: T) => HTMLElement,
): Map<string, HTMLElement> {
  const there = new Map([...parent.children].map((child) => [(child as HTMLElement).dataset["key"] ?? "", child as HTMLElement]));
  const kept = new Map<string, HTMLElement>();
  let position: ChildNode | null = parent.firstChild;
  for (const one of wanted) {
    const key = keyOf(one);
    const child = there.get(key) ?? make(one);
    child.dataset["key"] = key;
    kept.set(key, child);
    there.delete(key);
    if (child === position) position = position.nextSibling;
    else parent.insertBefore(child, position);
  }
  for (const child of there.values()) child.remove();
  return kept;
}

/** Text in which `commands` stand out. */
export const marked = (text: string): (Node | string)[] =>
  text.split("`").map((part, position) => (position % 2 === 1 ? element("code", {}, part) : part));

// Markdown as Preact elements. A teacher's file may come from a link, so HTML stays text, and only the course's own images load.
import { Dialog } from "@lenj/dashboard/page/ui/dialog";
import { Lexer, type MarkedToken, type Token, type Tokens } from "marked";
import { type ComponentChildren, h } from "preact";
import { useMemo, useState } from "preact/hooks";
import { course, shownPath } from "./course-state.js";

const entities: Readonly<Record<string, string>> = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&nbsp;": "\u00a0" };

export function Markdown({ text }: { text: string }) {
  return useMemo(() => <>{renderAll(Lexer.lex(text))}</>, [text]);
}

/** The keyboard can scroll it. */
export const Scrolling = ({ kind, children }: { kind: string; children: ComponentChildren }) => (
  // biome-ignore lint/a11y/noNoninteractiveTabindex: see above.
  <div class={`scrolling ${kind}`} tabIndex={0}>
    {children}
  </div>
);

const renderAll = (tokens: readonly Token[]): ComponentChildren => tokens.map((token) => render(token as MarkedToken));

function render(token: MarkedToken): ComponentChildren {
  switch (token.type) {
    case "space":
    case "def":
      return null;
    case "heading":
      // The pane shows the title itself.
      return token.depth > 1 && h(`h${Math.max(3, token.depth)}`, null, renderAll(token.tokens));
    case "paragraph":
      return h(token.tokens.some(({ type }) => type === "image") ? "div" : "p", null, renderAll(token.tokens));
    case "blockquote":
    case "strong":
    case "em":
    case "del":
      return h(token.type, null, renderAll(token.tokens));
    case "br":
    case "hr":
      return h(token.type, null);
    case "list":
      return token.ordered ? <ol start={Number(token.start)}>{renderAll(token.items)}</ol> : <ul>{renderAll(token.items)}</ul>;
    case "list_item":
      return <li>{renderAll(token.tokens)}</li>;
    case "code":
      return (
        <Scrolling kind="listing">
          <pre>{token.text}</pre>
        </Scrolling>
      );
    case "codespan":
      return <code>{token.text}</code>;
    case "table":
      return <Table {...token} />;
    case "link":
      return <Link {...token} />;
    case "image":
      return <Diagram {...token} />;
    case "escape":
      return token.text;
    case "text":
      return token.tokens ? renderAll(token.tokens) : token.text.replace(/&\w+;/g, (entity) => entities[entity] ?? entity);
    default:
      return token.raw;
  }
}

const Table = ({ header, rows }: Tokens.Table) => (
  <Scrolling kind="grid">
    <table>
      <thead>
        <tr>{header.map(({ text, tokens }) => h(text === "" ? "td" : "th", null, renderAll(tokens)))}</tr>
      </thead>
      <tbody>
        {rows.map((row) =>
          h(
            "tr",
            null,
            row.map(({ tokens }) => h("td", null, renderAll(tokens))),
          ),
        )}
      </tbody>
    </table>
  </Scrolling>
);

function Link({ href, tokens }: Tokens.Link) {
  if (/^https?:\/\//.test(href))
    return (
      <a href={href} target="_blank" rel="noreferrer">
        {renderAll(tokens)}
      </a>
    );
  const name = href.replace(/^.*\/|#.*/g, "");
  const unit = course.units.find(({ path }) => `/${path}`.endsWith(`/${name}`));
  if (unit === undefined) return <span title={`In Lenj's manual: ${href}`}>{renderAll(tokens)}</span>;
  return (
    <button type="button" class="link" onClick={() => (shownPath.value = unit.path)}>
      {renderAll(tokens)}
    </button>
  );
}

function Diagram({ href, text }: Tokens.Image) {
  const [isEnlarged, setEnlarged] = useState(false);
  const svg = href.endsWith(".svg") ? course.diagrams[href.replace(/^(\.\.?\/)+/, "")] : undefined;
  if (svg === undefined) return <em>{text}</em>;
  const url = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  return (
    <div class="diagram">
      <button type="button" title="Enlarge" onClick={() => setEnlarged(true)}>
        <img src={url} alt={text} />
      </button>
      {isEnlarged && (
        <Dialog title="Diagram" onClose={() => setEnlarged(false)}>
          <Scrolling kind="enlarged">
            <img src={url} alt={text} />
          </Scrolling>
        </Dialog>
      )}
    </div>
  );
}

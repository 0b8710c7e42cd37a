import { FitAddon } from "@xterm/addon-fit";
import { Terminal as XTerm } from "@xterm/xterm";
import { useEffect, useRef } from "preact/hooks";
import { colorOf, theme } from "../app/theme.js";

/** Fills its parent. `onOpen` is called once, and returns its cleanup. Tab goes to the program, and Shift+Tab leaves the terminal. */
export function Terminal({ label, onOpen }: { label: string; onOpen: (terminal: XTerm) => (() => void) | void }) {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (element.current === null) return undefined;
    const terminal = new XTerm({
      fontFamily: colorOf("--mono"),
      fontSize: 13,
      lineHeight: 1.2,
      scrollback: 5_000,
      minimumContrastRatio: 4.5,
    });
    const stopTheme = theme.subscribe(() =>
      // After the page has switched its tokens.
      queueMicrotask(() => {
        terminal.options.theme = {
          background: colorOf("--sunken"),
          foreground: colorOf("--text"),
          cursor: colorOf("--accent"),
          selectionBackground: colorOf("--selection"),
        };
      }),
    );
    const fit = new FitAddon();
    terminal.loadAddon(fit);
    terminal.open(element.current);
    terminal.textarea?.setAttribute("aria-label", label);
    terminal.attachCustomKeyEventHandler(({ key, shiftKey, ctrlKey }) => {
      const isClipboard = ctrlKey && (key === "v" || (key === "c" && terminal.hasSelection()));
      return !isClipboard && !(shiftKey && key === "Tab");
    });
    fit.fit();
    const observer = new ResizeObserver(([entry]) => entry?.contentRect.width && fit.fit());
    observer.observe(element.current);
    const close = onOpen(terminal);
    return () => {
      close?.();
      observer.disconnect();
      stopTheme();
      terminal.dispose();
    };
  }, []);
  return (
    <div class="terminal-frame">
      <div ref={element} />
    </div>
  );
}

// The colour scheme: the system's, unless the user has chosen the other one.
import { computed, effect, signal } from "@preact/signals";
import { withStorage } from "./storage.js";

const storageKey = "theme";
const prefersDark = matchMedia("(prefers-color-scheme: dark)");
const system = signal(prefersDark.matches ? "dark" : "light");
const chosen = signal(withStorage((storage) => storage.getItem(storageKey)));

export const theme = computed(() => ((chosen.value || system.value) === "dark" ? "dark" : "light"));

prefersDark.addEventListener("change", ({ matches }) => (system.value = matches ? "dark" : "light"));
effect(() => document.documentElement.setAttribute("data-theme", theme.value));

export function toggleTheme(): void {
  const next = theme.value === "dark" ? "light" : "dark";
  chosen.value = next === system.value ? "" : next;
  withStorage((storage) => storage.setItem(storageKey, chosen.value ?? ""));
}

/** The current value of a design token, for drawing on a canvas. */
export const colorOf = (token: string): string => getComputedStyle(document.documentElement).getPropertyValue(token).trim();

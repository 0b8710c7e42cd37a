// What happened: a line for each fault, with what the cluster answered and how long that took.
import { type Chapter, formatDistance, type Happening, tellStory } from "../model/story.js";
import { element, find, keep, marked } from "./dom.js";

const chaptersShown = 40;
const answersShown = 9;

export function showStory(happenings: readonly Happening[]): void {
  const chapters = tellStory(happenings).slice(-chaptersShown).reverse();
  // A chapter with another answer is another one to the page.
  const keyOf = ({ begin, answers }: Chapter): string => `${begin.atMs} ${begin.subject} ${begin.text} ${answers.length}`;
  keep(find("story"), chapters, keyOf, makeChapter);
}

function makeChapter({ begin, kind, answers }: Chapter): HTMLElement {
  let lastMs = 0;
  const following = answers.slice(0, answersShown).flatMap(({ subject, text, afterMs }) => {
    const distance = element("span", { class: "distance" }, `after ${formatDistance(afterMs)}`);
    // Twice as long a wait, one step longer a line.
    distance.style.setProperty("--length", `${Math.max(0.5, Math.log2(1 + (afterMs - lastMs) / 50) * 0.45).toFixed(2)}rem`);
    lastMs = afterMs;
    return [distance, element("span", {}, ...marked(`${subject} ${text}`))];
  });
  const more = answers.length - answersShown;
  return element(
    "div",
    { class: "chapter", "data-kind": kind },
    element("time", { class: "when" }, new Date(begin.atMs).toLocaleTimeString("en-GB")),
    element("span", { class: "begin" }, ...marked(`${begin.subject} ${begin.text}`)),
    ...following,
    ...(more > 0 ? [element("span", {}, `and ${more} more`)] : []),
  );
}

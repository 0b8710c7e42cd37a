// The lab's events, newest first. The reactions to a fault follow on its line, with their delays.
import { formatDistance, tellStory } from "../../model/story.js";
import { useCluster } from "../app/hooks.js";
import { Marked } from "../ui/basics.js";

const linesMax = 60;
const reactionsMax = 9;
const tones = { fault: "bad", repair: "good", other: undefined };

export function Timeline() {
  const chapters = tellStory(useCluster().happenings.value).slice(-linesMax).reverse();
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls the timeline.
    <section id="story" aria-label="Timeline" tabIndex={0}>
      <h2>Timeline</h2>
      <ol>
        {chapters.map(({ begin, kind, answers }) => (
          <li key={`${begin.atMs} ${begin.subject} ${begin.text}`}>
            <time>{new Date(begin.atMs).toLocaleTimeString("en-GB")}</time>
            <p>
              <span data-tone={tones[kind]}>
                <Marked text={`${begin.subject} ${begin.text}`} />
              </span>
              {answers.slice(0, reactionsMax).map(({ subject, text, afterMs }) => (
                <span key={`${afterMs} ${subject} ${text}`}>
                  {" "}
                  <small>→ after {formatDistance(afterMs)}</small> <Marked text={`${subject} ${text}`} />
                </span>
              ))}
              {answers.length > reactionsMax && ` and ${answers.length - reactionsMax} more`}
            </p>
          </li>
        ))}
      </ol>
    </section>
  );
}

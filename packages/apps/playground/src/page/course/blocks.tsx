// The blocks of a lesson or incident. Every button only saves a file or runs a command, as the student could.
import type { Block, FileBlock, Script, Task } from "@lenj/course/unit";
import { Badge } from "@lenj/dashboard/page/ui/basics";
import { Icon } from "@lenj/dashboard/page/ui/icon";
import { editFile, pathOf, runScript } from "../state/layout.js";
import { act, reported } from "../state/simulation.js";
import { isCourseFile } from "./course-state.js";
import { Markdown, Scrolling } from "./markdown.js";

interface Props<T> {
  readonly block: T;
  /** The unit is the started one. Otherwise its commands would run in the wrong namespace. */
  readonly isStarted: boolean;
}

const save = ({ name, text }: FileBlock): void => act({ type: "save", path: name, text });
const textOf = ({ name }: FileBlock): string | undefined => reported("files")?.[pathOf(name)];
const LabOnly = () => <Badge tone="muted">Needs a lab</Badge>;
const whenStarted = (isStarted: boolean) => ({ disabled: !isStarted, title: isStarted ? undefined : "Start the lesson first" });

/** `earlier`: the blocks of the steps before this one. */
export function Blocks({ blocks, earlier = [], isStarted }: { blocks: readonly Block[]; earlier?: readonly Block[]; isStarted: boolean }) {
  return blocks.map((block, index) => {
    if (block.type === "prose") return <Markdown key={index} text={block.markdown} />;
    if (block.type === "file") return <FileListing key={index} block={block} />;
    if (block.type === "task") return <Exercise key={index} block={block} isStarted={isStarted} />;
    if (block.type === "details") return <Collapsed key={index} summary={block.summary} block={block.blocks} isStarted={isStarted} />;
    const files = [...earlier, ...blocks.slice(0, index)].filter((one) => one.type === "file");
    return <Commands key={index} block={block} isStarted={isStarted} files={files} />;
  });
}

const Collapsed = ({ summary, block, isStarted, isOpen = false }: Props<readonly Block[]> & { summary: string; isOpen?: boolean }) =>
  block.length === 0 ? null : (
    <details open={isOpen}>
      <summary>{summary}</summary>
      <Blocks blocks={block} isStarted={isStarted} />
    </details>
  );

/** It first saves the earlier `files` that it names, unless the student has written them. */
function Commands({ block, isStarted, files }: Props<Script> & { files: readonly FileBlock[] }) {
  const run = (): void => {
    for (const file of new Map(files.map((one) => [one.name, one])).values())
      if (block.text.includes(file.name) && textOf(file) !== file.text && !isOwnWork(textOf(file))) save(file);
    runScript(block.text);
  };
  return (
    <div class="listing">
      <div class="commands">
        <pre>
          {block.text
            .trimEnd()
            .split("\n")
            .map((line, index) => (
              <span key={index}>{`${line}\n`}</span>
            ))}
        </pre>
        {block.isLabOnly ? (
          <LabOnly />
        ) : (
          <button type="button" class="button" {...whenStarted(isStarted)} onClick={run}>
            <Icon name="play" />
            Run
          </button>
        )}
      </div>
      {block.output !== undefined && (
        <Scrolling kind="expected">
          <small>{block.flags.includes("retry") ? "Expected after a while; run it again if needed" : "Expected"}</small>
          <pre>{block.output}</pre>
        </Scrolling>
      )}
    </div>
  );
}

/** Several lessons use the same file names. */
function isOwnWork(text: string | undefined): boolean {
  return text !== undefined && !isCourseFile(text);
}

function FileListing({ block }: { block: FileBlock }) {
  const current = textOf(block);
  const edit = (): void => {
    if (current !== block.text && !isOwnWork(current)) save(block);
    editFile(pathOf(block.name));
  };
  return (
    <div class="listing">
      <div class="row">
        <strong class="grow">{block.name}</strong>
        {block.isLabOnly ? (
          <LabOnly />
        ) : (
          <>
            <button type="button" class="button" disabled={current === block.text} onClick={() => save(block)}>
              {current === undefined ? "Save" : current === block.text ? "Saved" : "Overwrite"}
            </button>
            <button type="button" class="button" onClick={edit}>
              Edit
            </button>
          </>
        )}
      </div>
      <Scrolling kind="source">
        <pre>{block.text.replace(`# ${block.name}\n`, "")}</pre>
      </Scrolling>
    </div>
  );
}

function Exercise({ block: { number, hints, solution, explanation, isLabOnly }, isStarted }: Props<Task>) {
  const isSolved = isStarted && (reported("passed") ?? []).includes(number);
  return (
    <div class="exercise" data-tone={isSolved ? "good" : "muted"}>
      {isLabOnly ? (
        <LabOnly />
      ) : (
        <div class="row">
          <button type="button" class="button primary" {...whenStarted(isStarted)} onClick={() => runScript(`lenj learn check ${number}`)}>
            <Icon name="check" />
            Check
          </button>
          <span role="status">
            <Badge tone={isSolved ? "good" : "muted"}>{isSolved ? "Solved" : "Not solved yet"}</Badge>
          </span>
        </div>
      )}
      {hints.map((hint, index) => (
        <Collapsed key={index} summary={hints.length > 1 ? `Hint ${index + 1}` : "Hint"} block={hint} isStarted={isStarted} />
      ))}
      <Collapsed summary="Solution" block={solution} isStarted={isStarted} />
      <Collapsed summary="Explanation" block={explanation} isStarted={isStarted} isOpen={isSolved} />
    </div>
  );
}

// The blocks of a lesson or incident. Every button only saves a file or runs a command, as the student could.
import type { Block, FileBlock, Script, Task, Unit } from "@lenj/course/unit";
import { Badge } from "@lenj/dashboard/page/ui/basics";
import { Icon } from "@lenj/dashboard/page/ui/icon";
import { resolvePath } from "@lenj/shell/files";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { enterDirectory, home } from "../../session/home.js";
import { editFile, runScript } from "../state/layout.js";
import { act, reported } from "../state/simulation.js";
import { Markdown, Scrolling } from "./markdown.js";

interface Props<T> {
  readonly block: T;
  /** The unit is the started one. Otherwise its commands would run in the wrong namespace. */
  readonly isStarted: boolean;
}

export const ShownUnit = createContext<Unit | undefined>(undefined);

const pathOf = (unit: Unit, { name }: FileBlock): string => resolvePath(`${home}/${unit.name}`, name);
const save = (unit: Unit, file: FileBlock): void => act({ type: "save", path: pathOf(unit, file), text: file.text });
const textOf = (unit: Unit, file: FileBlock): string | undefined => reported("files")?.[pathOf(unit, file)];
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
  const unit = useContext(ShownUnit) as Unit;
  const named = [...new Map(files.map((one) => [one.name, one])).values()].filter(({ name }) => block.text.includes(name));
  const edited = named.filter((file) => isOwnWork(unit, file));
  const run = (): void => {
    for (const file of named) if (textOf(unit, file) !== file.text && !edited.includes(file)) save(unit, file);
    if (named.length > 0 && reported("cwd") !== `${home}/${unit.name}`) runScript(enterDirectory(unit.name));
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
      {edited.length > 0 && <small class="edited">Run uses your version of {edited.map(({ name }) => name).join(" and ")}.</small>}
      {block.output !== undefined && (
        <Scrolling kind="expected">
          <small>{block.flags.includes("retry") ? "Expected after a while; run it again if needed" : "Expected"}</small>
          <pre>{block.output}</pre>
        </Scrolling>
      )}
    </div>
  );
}

/** A lesson may list several versions of one file. */
function isOwnWork(unit: Unit, file: FileBlock): boolean {
  const text = textOf(unit, file);
  const isListed = (block: Block): boolean =>
    block.type === "file"
      ? block.text === text
      : (block.type === "task" ? block.solution : block.type === "details" ? block.blocks : []).some(isListed);
  return text !== undefined && text !== file.text && !unit.blocks.some(isListed);
}

function FileListing({ block }: { block: FileBlock }) {
  const unit = useContext(ShownUnit) as Unit;
  const current = textOf(unit, block);
  const edit = (): void => {
    if (current !== block.text && !isOwnWork(unit, block)) save(unit, block);
    editFile(pathOf(unit, block));
  };
  return (
    <div class="listing">
      <div class="row">
        <strong class="grow">{block.name}</strong>
        {block.isLabOnly ? (
          <LabOnly />
        ) : (
          <>
            <button type="button" class="button" disabled={current === block.text} onClick={() => save(unit, block)}>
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

// The side panel: what one can do to the chosen card or pod, always with the command that does the same, and lives lit up step by step.

import { type Action, actionsOn } from "../model/actions.js";
import { demonstrations } from "../model/demonstrations.js";
import { type LifeStep, lifeOfPod, lifeOfWrite } from "../model/lives.js";
import type { PodView, WriteTrace } from "../model/messages.js";
import { podProblemsOf } from "../model/pod-problems.js";
import { formatDistance } from "../model/story.js";
import type { World } from "../model/world.js";
import { element, find, marked, setAttribute, setText } from "./dom.js";

const podsListed = 60;
/** A write takes milliseconds: it is shown again slowly enough to follow. */
const stepMs = 1_100;

export type Choice = { readonly thing: string } | { readonly pod: string } | { readonly podNamed: string } | undefined;

type Offer = Omit<Action, "path"> & { readonly path: string };

export class Panel {
  choice: Choice;
  /** Names of the cards that are lit. */
  lights: ReadonlySet<string> = new Set();
  #shown = "";
  #said = "";
  #life: { readonly title: string; readonly steps: readonly LifeStep[]; now: number } | undefined;
  #timer: number | undefined;

  constructor(
    readonly world: World,
    /** Told when cards light up or something else is chosen. */
    readonly onChange: () => void,
  ) {}

  choose(choice: Choice): void {
    this.choice = choice;
    this.#endLife();
    this.#said = "";
    this.onChange();
  }

  /** The chosen card. */
  get thing(): string | undefined {
    if (this.choice === undefined) return undefined;
    return "thing" in this.choice ? this.choice.thing : this.#pod()?.node;
  }

  /** Id of the chosen pod. */
  get pod(): string | undefined {
    return this.#pod()?.id;
  }

  /** The number keys press the panel's buttons: those of what is chosen now, though the page may not have drawn them yet. */
  press(digit: number): void {
    this.show();
    find("panel").querySelectorAll<HTMLButtonElement>(".action")[digit - 1]?.click();
  }

  /** Builds the panel anew if it would say something else. */
  show(): void {
    const { title, text, trouble, offers, life, pods } = this.#contents();
    const wanted = JSON.stringify([title, text, trouble, offers, life, pods, this.#life?.now, this.#said]);
    if (wanted === this.#shown) return;
    this.#shown = wanted;
    const focused = (document.activeElement as HTMLElement | null)?.dataset["focus"];
    find("panel").replaceChildren(
      element("h2", {}, title),
      ...(text === "" ? [] : [element("p", {}, text)]),
      ...(trouble === "" ? [] : [element("p", { class: "trouble" }, trouble)]),
      ...(life.length === 0 ? [] : [this.#list(life)]),
      element("div", { class: "actions" }, ...offers.map((offer, position) => this.#button(offer, position))),
      element("p", { id: "said", role: "status" }, ...marked(this.#said)),
      ...(pods.length === 0
        ? []
        : [element("h2", {}, "Its pods"), element("div", { class: "actions" }, ...pods.map((pod) => this.#podButton(pod)))]),
      element(
        "p",
        { class: "keys" },
        "Arrow keys move, Enter selects, number keys press these buttons, Esc returns here, and t switches the theme.",
      ),
    );
    if (focused !== undefined)
      find("panel")
        .querySelector<HTMLElement>(`[data-focus="${CSS.escape(focused)}"]`)
        ?.focus();
  }

  #contents(): {
    title: string;
    text: string;
    trouble: string;
    offers: readonly Offer[];
    life: readonly LifeStep[];
    pods: readonly PodView[];
  } {
    const status = this.world.look?.status;
    const nothing = { text: "", trouble: "", life: [], pods: [], offers: [] };
    if (this.#life !== undefined)
      return { ...nothing, title: this.#life.title, life: this.#life.steps, offers: demonstrations(this.world) };
    const pod = this.#pod();
    if (pod !== undefined) {
      const command = `kubectl delete pod ${pod.name} -n ${pod.namespace}`;
      const remove = { label: "Delete it", command, path: "/pod/delete", parameters: { namespace: pod.namespace, name: pod.name } };
      return {
        ...nothing,
        title: pod.name,
        trouble: pod.trouble,
        life: lifeOfPod(pod),
        offers: [remove],
        text: `Pod in ${pod.namespace}${pod.owner === "" ? "" : `, of ${pod.owner}`}`,
      };
    }
    if (this.choice !== undefined && "thing" in this.choice && status !== undefined) {
      const { thing } = this.choice;
      const pods = [...this.world.pods.values()].filter(({ node }) => node === thing).slice(0, podsListed);
      const isPretend = this.world.nodes.some(({ name, isPretend: is }) => name === thing && is);
      const ended = status.processes.find(({ name }) => name === thing)?.lastExit;
      return {
        ...nothing,
        title: thing,
        offers: actionsOn(thing, status),
        pods,
        text: isPretend ? "Fake node: its pods run no containers" : ended === undefined ? "" : `Last exit: ${ended}`,
      };
    }
    const text = "Select a card to inject a fault, or start with one of these. Each button runs the command that it shows.";
    return { ...nothing, title: "Try it", text, offers: demonstrations(this.world) };
  }

  #pod(): PodView | undefined {
    const { choice, world } = this;
    if (choice === undefined || "thing" in choice) return undefined;
    return "pod" in choice ? world.pods.get(choice.pod) : [...world.pods.values()].find(({ name }) => name === choice.podNamed);
  }

  #button(offer: Offer, position: number): HTMLElement {
    const button = element(
      "button",
      { class: "action", type: "button", "data-focus": offer.command },
      element("kbd", {}, position < 9 ? String(position + 1) : ""),
      element("span", {}, offer.label),
      element("code", {}, offer.command),
    );
    button.addEventListener("click", () => {
      button.disabled = true;
      const enable = (): void => {
        button.disabled = false;
      };
      this.#run(offer).then(enable, enable);
    });
    return button;
  }

  #podButton(pod: PodView): HTMLElement {
    const square = element("i", { class: "pod", "data-state": pod.state });
    const button = element("button", { class: "action", type: "button", "data-focus": pod.id }, square, element("span", {}, pod.name));
    button.addEventListener("click", () => this.choose({ pod: pod.id }));
    return button;
  }

  async #run({ path, parameters, command }: Offer): Promise<void> {
    this.#say(`${command} …`);
    try {
      const response = await fetch(`${path}?${new URLSearchParams(parameters).toString()}`, { method: "POST" });
      const body = (await response.json()) as { readonly text?: string; readonly error?: string; readonly pod?: string };
      if (!response.ok) this.#say(body.error ?? `The dashboard responded with ${response.status}`);
      else if (path === "/write") this.#play(body as unknown as WriteTrace);
      else {
        if (body.pod !== undefined) this.choose({ podNamed: body.pod });
        this.#say(body.text ?? "");
      }
    } catch {
      this.#say("The dashboard is not responding: is `lenj dashboard` still running?");
    }
  }

  #say(text: string): void {
    this.#said = text;
    this.show();
  }

  #play(trace: WriteTrace): void {
    this.#endLife();
    this.choice = undefined;
    const apiserver = this.world.look?.status?.processes.find(({ kind }) => kind === "apiserver")?.name ?? "";
    this.#life = { title: "The life of a write", steps: lifeOfWrite(trace, apiserver), now: -1 };
    this.#said = `${trace.command}: ${formatDistance(trace.answeredMs)} until the response, in slow motion`;
    const next = (): void => {
      const life = this.#life;
      if (life === undefined) return;
      life.now++;
      const step = life.steps[life.now];
      this.lights = new Set([...(life.steps[life.now - 1]?.who ?? []), ...(step?.who ?? [])]);
      if (step === undefined) this.lights = new Set();
      else this.#timer = window.setTimeout(next, stepMs);
      this.onChange();
    };
    next();
  }

  #endLife(): void {
    window.clearTimeout(this.#timer);
    [this.#life, this.lights] = [undefined, new Set()];
  }

  #list(steps: readonly LifeStep[]): HTMLElement {
    const now = this.#life?.now ?? steps.findIndex(({ atMs }) => atMs === undefined);
    return element(
      "ol",
      { class: "life" },
      ...steps.map(({ text, atMs }, position) => {
        const isDone = this.#life === undefined ? atMs !== undefined : position < now;
        const item = element("li", { "data-is": position === now ? "now" : isDone ? "done" : undefined });
        item.append(element("time", {}, atMs === undefined ? "" : formatDistance(atMs)), element("span", {}, text));
        return item;
      }),
    );
  }
}

/** The page's head: whether all is well, and what not. */
export function showHealth({ look, nodes, pods }: World): void {
  const health = find("health");
  const problems = [...(look?.problems ?? []), ...podProblemsOf(pods.values())];
  setAttribute(health, "data-is", look === undefined ? undefined : problems.length === 0 ? "well" : "unwell");
  const more = problems.length > 1 ? `, and ${problems.length - 1} more` : "";
  const text = look === undefined ? "Loading …" : problems.length === 0 ? "Healthy" : `${problems[0]}${more}`;
  if (health.textContent !== text.replaceAll("`", "")) health.replaceChildren(...marked(text));
  setAttribute(health, "title", problems.join("\n"));
  const ready = [...pods.values()].filter(({ state }) => state === "ready").length;
  setText(find("counts"), `${nodes.filter(({ isReady }) => isReady).length}/${nodes.length} nodes · ${ready}/${pods.size} pods Ready`);
}

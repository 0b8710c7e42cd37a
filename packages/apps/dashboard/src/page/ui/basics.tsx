// Small components that every view uses. All of them render users' text as text.

import { formatHumanDuration } from "@lenj/apimachinery/time/human-duration";
import { messageOf } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { type ComponentChildren, type ComponentProps, createContext } from "preact";
import { useContext, useErrorBoundary } from "preact/hooks";
import { formatRef, type ObjectRef } from "../../model/object-ref.js";
import type { Revision, Tone } from "../../model/workloads.js";
import { useCluster } from "../app/hooks.js";
import { hrefTo, route } from "../app/router.js";
import { Icon, type IconName } from "./icon.js";

export type { Tone };

type Parent<Props = unknown> = Props & { children?: ComponentChildren };

export const PageFilters = createContext<ComponentChildren>(null);

/** The frame of a view. A Table that is its last child takes the remaining height. */
export const Page = ({
  title,
  description,
  actions,
  children,
}: Parent<{ title: string; description?: ComponentChildren; actions?: ComponentChildren }>) => (
  <div class="page">
    <div class="page-head">
      <div>
        <h2>{title}</h2>
        {description && <p class="muted">{description}</p>}
      </div>
      {actions && <div class="row">{actions}</div>}
      {useContext(PageFilters)}
    </div>
    {children}
  </div>
);

export const Badge = ({ tone, children }: Parent<{ tone: Tone }>) => (
  <span class="badge" data-tone={tone}>
    {children}
  </span>
);

/** Renders nothing while a workload has only its first revision. */
export const RevisionBadge = ({ revision }: { revision: Revision | undefined }) =>
  revision &&
  (revision.number > 1 || !revision.isCurrent) && (
    <span class="revision" data-old={!revision.isCurrent || undefined}>
      {revision.isCurrent ? (
        `rev ${revision.number}`
      ) : (
        <>
          <span>rev {revision.number} · </span>old
        </>
      )}
    </span>
  );

/** Renders nothing without children. */
export const Notice = ({ tone, children }: Parent<{ tone: Tone }>) =>
  children ? (
    <div class="notice" data-tone={tone} role={tone === "bad" ? "alert" : "status"}>
      {children}
    </div>
  ) : null;

export const Empty = ({ title, children }: Parent<{ title: ComponentChildren }>) => (
  <div class="empty">
    <strong>{title}</strong>
    {children && <div>{children}</div>}
  </div>
);

/** In the cluster's time. */
export function Age({ sinceMs }: { sinceMs: number }) {
  const ageMs = useCluster().nowMs.value - sinceMs;
  return Number.isFinite(ageMs) ? <span title={new Date(sinceMs).toISOString()}>{formatHumanDuration(Math.max(0, ageMs))}</span> : null;
}

/** The suffix of a pod's name, or the tag of an image. */
const tailLength = 8;

/** A table shortens it in the middle, because similar names differ at their end. */
export const Name = ({ text }: { text: string }) => (
  <span class="long-name" title={text}>
    <span>{text.slice(0, -tailLength)}</span>
    {text.slice(-tailLength)}
  </span>
);

export const TerminatingBadge = ({ object: { metadata } }: { object: KubeObject }) =>
  metadata?.deletionTimestamp ? <Badge tone="warn">Terminating</Badge> : null;

/** Opens the object beside the current view. */
export function ObjectLink({ target, tab, children }: Parent<{ target: ObjectRef; tab?: string }>) {
  const object = formatRef(target);
  return (
    <a
      href={hrefTo({ params: { object, tab } })}
      title={`${target.kind} ${target.name}`}
      aria-current={route.value.params["object"] === object}
    >
      {children ?? <Name text={target.name} />}
    </a>
  );
}

/** Text in which `commands` are set as code. */
export const Marked = ({ text }: { text: string }) => (
  <>{text.split("`").map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}</>
);

export const IconButton = ({ icon, label, ...rest }: { icon: IconName; label: string } & ComponentProps<"button">) => (
  <button type="button" class="button quiet icon-button" aria-label={label} title={label} {...rest}>
    <Icon name={icon} />
  </button>
);

/** Keeps the rest of the page working when an object has a shape that a view did not expect. */
export function ErrorBoundary({ children }: Parent) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown));
  return error ? <Notice tone="bad">Cannot show this view: {messageOf(error)}</Notice> : children;
}

// What a host page can add to the dashboard.
import type { KubeObject } from "@lenj/client";
import type { ComponentType } from "preact";
import type { ObjectRef } from "../../model/object-ref.js";
import type { IconName } from "../ui/icon.js";

export interface View {
  /** The path in the URL's fragment. */
  readonly id: string;
  readonly title: string;
  /** Its heading in the navigation. */
  readonly group: string;
  readonly icon: IconName;
  readonly component: ComponentType;
  /** The view applies the namespace filter and the search (`filter` in router.ts), so its Page shows both. */
  readonly isFiltered?: boolean;
}

export interface TabProps {
  /** The current state, or the last one of a deleted object. */
  readonly object: KubeObject;
  readonly target: ObjectRef;
}

export interface DetailTab {
  readonly id: string;
  readonly title: string;
  /** Default: every object. */
  readonly appliesTo?: (object: KubeObject) => boolean;
  readonly component: ComponentType<TabProps>;
}

export interface Extensions {
  readonly views?: readonly View[];
  readonly tabs?: readonly DetailTab[];
  /** Controls in the top bar. */
  readonly header?: ComponentType;
  /** Below the view. It sets its own height. */
  readonly dock?: ComponentType;
  /** To the right of the view and the dock, or below them on a narrow screen. It sets its own size. */
  readonly side?: ComponentType;
  /** What to do after a lost connection. */
  readonly lostText?: string;
}

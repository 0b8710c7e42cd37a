// The part of the Gateway API that is served: as its objects are in JSON, defaults filled in by their definitions.
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import type { metav1 } from "@lenj/proto/k8s";
import type { Redirect } from "../actions.js";
import type { HeaderFilter } from "../backend.js";

export const group = "gateway.networking.k8s.io";
/** The controller that our GatewayClasses name. */
export const gatewayController = "lenj.dev/gateway";
export const routeKinds = ["HTTPRoute", "GRPCRoute"] as const;
export type RouteKind = (typeof routeKinds)[number];

const gvr = (resource: string, version = "v1"): GroupVersionResource => ({ group, version, resource });
export const gatewayResources = {
  gatewayClasses: gvr("gatewayclasses"),
  gateways: gvr("gateways"),
  httpRoutes: gvr("httproutes"),
  grpcRoutes: gvr("grpcroutes"),
  referenceGrants: gvr("referencegrants", "v1beta1"),
} as const;

export interface Condition {
  readonly type: string;
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
  readonly lastTransitionTime: string;
  readonly observedGeneration: number;
}

export interface GatewayClass extends KubeObject {
  readonly spec: { readonly controllerName: string; readonly parametersRef?: ObjectRef };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface ObjectRef {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly ObjectRef[]; readonly options?: object };
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: metav1.LabelSelector };
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

interface GatewayAddress {
  readonly type?: string;
  readonly value?: string;
}

interface FrontendTLS {
  readonly validation?: object;
}

export interface Gateway extends KubeObject {
  readonly spec: {
    readonly gatewayClassName: string;
    readonly listeners: readonly Listener[];
    readonly addresses?: readonly GatewayAddress[];
    readonly infrastructure?: { readonly parametersRef?: ObjectRef };
    readonly tls?: {
      readonly frontend?: {
        readonly default?: FrontendTLS;
        readonly perPort?: readonly { readonly port: number; readonly tls?: FrontendTLS }[];
      };
    };
  };
  readonly status?: {
    readonly addresses?: readonly GatewayAddress[];
    readonly conditions?: readonly Condition[];
    readonly listeners?: readonly { readonly name: string; readonly conditions?: readonly Condition[] }[];
  };
}

export interface ParentRef extends ObjectRef {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface ParentStatus {
  readonly parentRef: ParentRef;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
}

export interface RouteFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderFilter;
  readonly responseHeaderModifier?: HeaderFilter;
  readonly requestRedirect?: Redirect;
  readonly urlRewrite?: Pick<Redirect, "hostname" | "path">;
  readonly cors?: {
    readonly allowOrigins?: readonly string[];
    readonly allowMethods?: readonly string[];
    readonly allowHeaders?: readonly string[];
    readonly exposeHeaders?: readonly string[];
    readonly allowCredentials?: boolean;
    readonly maxAge?: number;
  };
}

export interface NamedMatch {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

export interface MethodMatch {
  readonly type?: string;
  readonly service?: string;
  readonly method?: string;
}

export interface RouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly headers?: readonly NamedMatch[];
  readonly queryParams?: readonly NamedMatch[];
  /** A string in an HTTPRoute, an object in a GRPCRoute. */
  readonly method?: string | MethodMatch;
}

export interface BackendRef extends ObjectRef {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly RouteFilter[];
}

export interface RouteRule {
  readonly matches?: readonly RouteMatch[];
  readonly filters?: readonly RouteFilter[];
  readonly backendRefs?: readonly BackendRef[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
  readonly retry?: object;
  readonly sessionPersistence?: object;
}

/** An HTTPRoute or a GRPCRoute. */
export interface GatewayRoute extends KubeObject {
  readonly spec?: {
    readonly parentRefs?: readonly ParentRef[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly RouteRule[];
  };
  readonly status?: { readonly parents?: readonly ParentStatus[] };
}

export interface ReferenceGrant extends KubeObject {
  readonly spec: {
    readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[];
    readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string }[];
  };
}

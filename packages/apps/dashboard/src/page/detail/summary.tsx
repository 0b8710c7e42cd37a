// The first tab of an object: its metadata, the plain fields of its spec and status, and related objects.
import type { corev1 } from "@lenj/proto/k8s";
import { type ComponentChildren, Fragment } from "preact";
import { conditionsOf, factsOf } from "../../model/facts.js";
import { createdMsOf, formatKind, refTo } from "../../model/object-ref.js";
import type { TabProps } from "../app/extensions.js";
import { useCluster } from "../app/hooks.js";
import { Age, Badge, Notice, ObjectLink } from "../ui/basics.js";
import { ServiceTable } from "../views/services.js";
import { OwnershipTree } from "../views/workloads.js";

export function SummaryTab({ object, target }: TabProps) {
  const { byId } = useCluster().tree.value;
  const { metadata } = object;
  const { uid = "", labels = {}, ownerReferences = [] } = metadata ?? {};
  const kind = formatKind(target);
  const node = byId.get(uid);
  const pods = [...byId.values()].filter(({ pod }) =>
    kind === "Node"
      ? pod?.node === target.name
      : kind === "PersistentVolumeClaim" && pod?.namespace === target.namespace && pod?.claims.includes(target.name),
  );
  const related = pods.length > 0 ? { label: "Pods", roots: pods } : { label: "Owned objects", roots: node?.children ?? [] };
  const conditions = conditionsOf(object);
  return (
    <>
      <Notice tone="bad">{node?.tone === "bad" && node.pod?.trouble}</Notice>
      <dl class="facts">
        <Fact name="Age">
          <Age sinceMs={createdMsOf(object)} />
        </Fact>
        {ownerReferences.map((owner) => (
          <Fact key={owner.uid} name="Owner">
            {owner.kind} <ObjectLink target={refTo({ ...owner, namespace: target.namespace })} />
          </Fact>
        ))}
        {Object.keys(labels).length > 0 && (
          <Fact name="Labels">
            {Object.entries(labels).map(([key, value]) => (
              <code key={key} class="label-chip">
                {key}={value}
              </code>
            ))}
          </Fact>
        )}
        {!node?.pod && <Fact name="Images">{node?.images}</Fact>}
        {metadata?.deletionTimestamp && <Fact name="Waits for finalizers">{metadata.finalizers?.join(", ")}</Fact>}
        {factsOf(object).map(({ name, text, link }) => (
          <Fact key={name + text} name={name}>
            {link ? <ObjectLink target={link} /> : text}
          </Fact>
        ))}
      </dl>
      {kind === "Pod" && <Containers pod={object as corev1.Pod} />}
      {kind === "Service" && (
        <Section title="Endpoints">
          <ServiceTable services={[object as corev1.Service]} namespace={target.namespace} />
        </Section>
      )}
      {kind === "ConfigMap" &&
        Object.entries((object as corev1.ConfigMap).data ?? {}).map(([key, text]) => (
          <Section key={key} title={key}>
            <pre class="output">{text}</pre>
          </Section>
        ))}
      {related.roots.length > 0 && (
        <Section title={related.label}>
          <OwnershipTree {...related} />
        </Section>
      )}
      {conditions.length > 0 && (
        <Section title="Conditions">
          <dl class="facts">
            {conditions.map(({ type, status, tone, message }) => (
              <Fact key={type} name={type}>
                <Badge tone={tone}>{status}</Badge> {message}
              </Fact>
            ))}
          </dl>
        </Section>
      )}
    </>
  );
}

const Fact = ({ name, children }: { name: string; children: ComponentChildren }) =>
  children ? (
    <Fragment>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </Fragment>
  ) : null;

const Section = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <div class="stack summary-section">
    <h3>{title}</h3>
    {children}
  </div>
);

const formatAmounts = (amounts: object = {}): string =>
  Object.entries(amounts)
    .map((entry) => entry.join(" "))
    .join(", ");

function Containers({ pod: { spec, status } }: { pod: corev1.Pod }) {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map((container) => {
    const { name, image, command = [], args = [], ports, resources, restartPolicy } = container;
    const { state = {}, lastState, ready, restartCount } = statuses.find((one) => one.name === name) ?? {};
    const role = spec?.containers.includes(container) ? "Container" : restartPolicy === "Always" ? "Sidecar" : "Init container";
    const exit = state.terminated ?? lastState?.terminated;
    return (
      <Section key={name} title={`${role} ${name}`}>
        <dl class="facts">
          <Fact name="State">
            {state.running ? `Running, ${ready ? "ready" : "not ready"}` : ((state.waiting ?? state.terminated)?.reason ?? "Waiting")}
          </Fact>
          <Fact name="Image">{image}</Fact>
          <Fact name="Command">{[...command, ...args].join(" ")}</Fact>
          <Fact name="Ports">{ports?.map(({ containerPort, protocol }) => `${containerPort}/${protocol}`).join(", ")}</Fact>
          <Fact name="Requests">{formatAmounts(resources?.requests)}</Fact>
          <Fact name="Limits">{formatAmounts(resources?.limits)}</Fact>
          <Fact name="Restarts">{restartCount}</Fact>
          <Fact name="Last exit">{exit && `${exit.reason}, code ${exit.exitCode}`}</Fact>
        </dl>
      </Section>
    );
  });
}

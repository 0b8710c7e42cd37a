import { Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { formatValue } from "../print/json.js";
import { compileField } from "../print/json-path.js";
import { sortBy } from "../print/order.js";
import { field, fields, indent, type Lines, optional, quantities, section, timestamp } from "./lines.js";

/** Without `pod`, the container belongs to a template. */
export function describeContainer(container: corev1.Container, pod?: corev1.Pod): Lines {
  const { name, ports = [], resources, volumeMounts = [] } = container;
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod?.status ?? {};
  const status = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses].find((one) => one.name === name);
  const portList = (label: string, key: "containerPort" | "hostPort"): string =>
    field(ports.length > 1 ? `${label}s` : label, ports.map((port) => `${port[key] ?? 0}/${port.protocol}`).join(", ") || "<none>");
  return [
    status && field("Container ID", status.containerID),
    field("Image", container.image),
    status && field("Image ID", status.imageID),
    portList("Port", "containerPort"),
    portList("Host Port", "hostPort"),
    optional("SeccompProfile", container.securityContext?.seccompProfile?.type),
    words("Command", container.command),
    words("Args", container.args),
    status && [
      describeState("State", status.state),
      status.lastState?.terminated && describeState("Last State", status.lastState),
      fields({ Ready: status.ready ? "True" : "False", "Restart Count": status.restartCount }),
    ],
    section("Limits", quantities(resources?.limits)),
    section("Requests", quantities(resources?.requests)),
    describeProbe("Liveness", container.livenessProbe),
    describeProbe("Readiness", container.readinessProbe),
    describeProbe("Startup", container.startupProbe),
    section("Environment Variables from", container.envFrom?.map(describeEnvSource)),
    section(
      "Environment",
      container.env?.map((variable) => field(variable.name, variableValue(variable, container, pod))),
      "<none>",
    ),
    section("Mounts", sortBy(volumeMounts, ({ mountPath }) => mountPath).map(describeMount), "<none>"),
  ];
}

function words(title: string, list: readonly string[] | undefined): Lines {
  return list && [`${title}:`, list.flatMap((word) => word.split("\n")).map((line) => `  ${line}`)];
}

function describeState(label: string, { running, waiting, terminated }: corev1.ContainerState = {}): Lines {
  if (running) return [field(label, "Running"), indent(field("Started", timestamp(running.startedAt)))];
  if (!terminated) return [field(label, "Waiting"), indent(optional("Reason", waiting?.reason))];
  const { reason, message, exitCode, signal, startedAt, finishedAt } = terminated;
  return [
    field(label, "Terminated"),
    indent([optional("Reason", reason), optional("Message", message), field("Exit Code", exitCode), optional("Signal", signal)]),
    indent(fields({ Started: timestamp(startedAt), Finished: timestamp(finishedAt) })),
  ];
}

function describeProbe(label: string, probe: corev1.Probe | undefined): Lines {
  if (probe === undefined) return [];
  const {
    exec,
    httpGet,
    tcpSocket,
    grpc,
    initialDelaySeconds = 0,
    timeoutSeconds,
    periodSeconds,
    successThreshold,
    failureThreshold,
  } = probe;
  const action =
    (exec && `exec ${formatValue(exec.command)}`) ??
    (httpGet && `http-get ${httpGet.scheme?.toLowerCase()}://${httpGet.host ?? ""}:${httpGet.port}${httpGet.path?.replace(/^\/?/, "/")}`) ??
    (tcpSocket && `tcp-socket ${tcpSocket.host ?? ""}:${tcpSocket.port}`) ??
    `grpc <pod>:${grpc?.port} ${grpc?.service ?? ""}`;
  const timing = `delay=${initialDelaySeconds}s timeout=${timeoutSeconds}s period=${periodSeconds}s`;
  return field(label, `${action} ${timing} #success=${successThreshold} #failure=${failureThreshold}`);
}

function describeEnvSource({ configMapRef, secretRef, prefix }: corev1.EnvFromSource): string {
  const source = configMapRef ?? secretRef;
  return `${source?.name}\t${secretRef ? "Secret" : "ConfigMap"}${prefix ? ` with prefix '${prefix}'` : ""}\tOptional: ${source?.optional ?? false}`;
}

function variableValue({ value = "", valueFrom = {} }: corev1.EnvVar, container: corev1.Container, pod: corev1.Pod | undefined): string {
  const { fieldRef, resourceFieldRef, secretKeyRef, configMapKeyRef } = valueFrom;
  const keyRef = secretKeyRef ?? configMapKeyRef;
  if (keyRef)
    return `<set to the key '${keyRef.key}' ${secretKeyRef ? "in secret" : "of config map"} '${keyRef.name}'>\tOptional: ${keyRef.optional ?? false}`;
  if (fieldRef) {
    const path = fieldRef.fieldPath.replace(/'.*'/, (key) => key.replaceAll(".", "\\."));
    return `${compileField(path)({ metadata: pod?.metadata }).map(formatValue).join()} (${fieldRef.apiVersion}:${fieldRef.fieldPath})`;
  }
  if (!resourceFieldRef) return value.replaceAll("\n", "\n\t");
  const { resource, divisor = "0" } = resourceFieldRef;
  const amount = Quantity.parse(formatValue(compileField(resource)(container.resources)[0] ?? 0)).milliValue();
  const isUnlimited = amount === 0 && resource.startsWith("limits.");
  return `${isUnlimited ? "node allocatable" : Math.ceil(amount / (Quantity.parse(divisor).milliValue() || 1000))} (${resource})`;
}

function describeMount({ mountPath, name, readOnly, subPath }: corev1.VolumeMount): string {
  return `${mountPath} from ${name} (${readOnly ? "ro" : "rw"}${subPath ? `,path="${subPath}"` : ""})`;
}

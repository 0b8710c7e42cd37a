// Door to collectors of traces (proto/otlp).
export * from "./gen/wire/otlp/trace.js";

// Unary calls in batches (lenj.calls.v1).
export * from "./gen/wire/index.lenj.calls.v1.js";

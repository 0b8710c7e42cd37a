/** The internal API of a lab's supervisor. Source: /proto/supervisor. */
export * from "./gen/wire/supervisor/supervisor.js";

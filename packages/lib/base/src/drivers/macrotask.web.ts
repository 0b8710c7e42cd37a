// queueMacrotask for browsers. They delay nested timers by 4 ms, but not messages.

const tasks: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.start();

function runNext(): void {
  const task = tasks.shift();
  if (tasks.length === 0) port1.removeEventListener("message", runNext);
  task?.();
}

export function queueMacrotask(task: () => void): void {
  if (tasks.push(task) === 1) port1.addEventListener("message", runNext);
  port2.postMessage(undefined);
}

// The first script of the page. The worker loads its code while the page loads the rest.
const url = URL.createObjectURL(new Blob([document.getElementById("worker")?.textContent ?? ""], { type: "text/javascript" }));
const started = [new Worker(url)];

Object.assign(globalThis, { takeWorker: (): Worker => started.pop() ?? new Worker(url) });

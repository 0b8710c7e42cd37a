import { Backends, readinessOf } from "./endpoints.js";

describe("Backends", () => {
  const unfit = readinessOf(500, "[-]etcd failed: reason withheld\n");
  const [a, b, c] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] as const;

  it("prefers who is ready, then who has fewer connections, and still names those that are not", () => {
    const backends = new Backends([a, b, c]);
    for (const address of [b, c]) backends.observe(address, "ready");
    backends.onOpened(b);
    expect(backends.inOrder).toEqual([c, b, a]);
    backends.observe(c, "ending");
    expect(backends.inOrder).toEqual([b, a, c]);
  });

  it("ends the connections of a server that is silent twice, not once, and not those of one that shuts down", () => {
    const backends = new Backends([a, b]);
    for (const address of [a, b]) {
      backends.observe(address, "ready");
      backends.onOpened(address);
    }
    expect(backends.observe(a, "silent")).toEqual([]);
    expect(backends.inOrder).toEqual([b, a]);
    expect(backends.observe(a, "silent")).toEqual([a]);
    expect(backends.observe(a, "ready")).toEqual([]);
    expect(backends.observe(b, readinessOf(500, "[+]ping ok\n[-]shutdown failed: reason withheld\n"))).toEqual([]);
  });

  it("leaves its connections to a server that is starting while another gets ready first", () => {
    const backends = new Backends([a, b]);
    for (const readiness of ["ready", "down"] as const) for (const address of [a, b]) backends.observe(address, readiness);
    backends.observe(a, unfit);
    backends.onOpened(a);
    for (const readiness of [unfit, unfit]) expect(backends.observe(a, readiness)).toEqual([]);
    expect(backends.observe(b, "ready")).toEqual([]);
    expect(backends.observe(a, unfit)).toEqual([]);
  });

  it("ends those of a server that is by turns silent and unfit, as one without its store is", () => {
    const backends = new Backends([a, b]);
    for (const address of [a, b]) backends.observe(address, "ready");
    backends.onOpened(a);
    expect(backends.observe(a, "silent")).toEqual([]);
    expect(backends.observe(a, unfit)).toEqual([a]);
  });

  it("ends those of an unfit or silent server only while another is ready", () => {
    const backends = new Backends([a, b]);
    for (const address of [a, b]) {
      backends.observe(address, "ready");
      backends.onOpened(address);
    }
    for (const readiness of [unfit, unfit, "silent"] as const)
      for (const address of [a, b]) expect(backends.observe(address, readiness)).toEqual([]);
    expect(backends.observe(b, readinessOf(200, "ok"))).toEqual([a]);
  });
});

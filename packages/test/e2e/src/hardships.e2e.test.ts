// Little memory, busy processors, bad links and full disks are felt by whom they are meant for, and are over when they are taken back.
// See docs/how-to/faults.md.
import { writeToolImage } from "./image-archive.js";
import { describeLab, eventually, Lab, run } from "./lab.js";

describeLab("hardships", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.shared();
    await eventually("the lab to be healthy", async () => !(await lab.mustLenj("status")).includes("Unhealthy:"));
  }, 180_000);

  it("take memory from a node, as its kubelet tells", async () => {
    const usedMebibytes = async (): Promise<number> => {
      const summary = await lab.must(["get", "--raw", "/api/v1/nodes/node-3/proxy/stats/summary"]);
      return (JSON.parse(summary) as { node: { memory: { workingSetBytes: number } } }).node.memory.workingSetBytes / 2 ** 20;
    };
    const before = await usedMebibytes();
    await lab.mustLenj("stress", "node-3", "--memory", "512Mi");
    try {
      // Pods of other tests may be going meanwhile.
      await eventually("the memory to be taken", async () => (await usedMebibytes()) > Math.max(before + 128, 512));
    } finally {
      await lab.mustLenj("clear", "--all");
    }
  }, 120_000);

  it("keep a node's processor busy, as its kubelet tells", async () => {
    const usedSeconds = async (): Promise<number> =>
      JSON.parse(await lab.must(["get", "--raw", "/api/v1/nodes/node-3/proxy/stats/summary"])).node.cpu.usageCoreNanoSeconds / 1e9;
    await lab.mustLenj("stress", "node-3", "--cpu", "1");
    try {
      const before = await usedSeconds();
      // The node by itself would take minutes for that.
      await eventually("the processor to be taken", async () => (await usedSeconds()) > before + 4);
    } finally {
      await lab.mustLenj("clear", "--all");
    }
  }, 120_000);

  it("lose their share of a link's packets, and none when it is whole again", async () => {
    const [from, to] = await Promise.all(["node-2", "node-3"].map(async (node) => (await lab.process(`${node}/kubelet`)).pid));
    const address = await lab.must(["get", "node", "node-3", "-o", "jsonpath={.status.addresses[0].address}"]);
    const inside = (pid: number | null | undefined, program: string) =>
      run("nsenter", [`--target=${pid}`, "--net", "--", process.execPath, "-e", program]);
    // Of 200 numbered datagrams. The sender says "begin" until it is heard, and "end" for as long as the receiver lives.
    const arriving = async (): Promise<number> => {
      const received = inside(
        to,
        `const socket = require("dgram").createSocket({ type: "udp4", recvBufferSize: 2 ** 20 }), seen = new Set();
        socket.on("message", (data, { port, address }) => {
          if (data == "begin") socket.send("go", port, address);
          else if (data == "end") { console.log(seen.size); socket.close(); }
          else seen.add(String(data));
        }).bind(7007);`,
      );
      const sent = inside(
        from,
        `const socket = require("dgram").createSocket("udp4");
        let number = -1;
        socket.once("message", () => { number = 0; }).on("error", () => number < 200 || process.exit());
        socket.connect(7007, "${address}", () => setInterval(() => socket.send(number < 0 ? "begin" : number < 200 ? String(number++) : "end"), 2));`,
      );
      return Number((await Promise.all([received, sent]))[0].stdout);
    };
    await lab.mustLenj("loss", "node-3", "30%");
    try {
      // 140 are expected; chance is further off than that once in a billion times.
      expect(Math.abs((await arriving()) - 140)).toBeLessThan(42);
    } finally {
      await lab.mustLenj("clear", "--all");
    }
    expect(await arriving()).toBe(200);
  }, 120_000);

  it("do not fill the machine's own disk", async () => {
    expect(await lab.lenj("stress", "node-3", "--storage", "1Mi")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("--node-disk"),
    });
  });

  it("fill a node's disk until it evicts a pod; the room comes back, and a disk outlasts a loss of power", async () => {
    const own = await Lab.own("--compact", "--nodes", "1", "--node-disk", "1Gi");
    const disk = async (): Promise<{ availableBytes: number; capacityBytes: number }> =>
      JSON.parse(await own.must(["get", "--raw", "/api/v1/nodes/node-1/proxy/stats/summary"])).node.fs;
    const statusOf = (path: string): Promise<string> => own.must(["get", "pod", "writer", "-o", `jsonpath={.status.${path}}`]);
    try {
      await eventually("the default account", async () => (await own.kubectl(["get", "serviceaccount", "default"])).code === 0);
      await own.apply(`
        apiVersion: v1
        kind: Pod
        metadata: { name: writer }
        spec:
          volumes: [{ name: scratch, emptyDir: {} }]
          containers:
            - name: web
              image: lenj.local/web:1
              command: [sh, -c, "echo start >> /scratch/starts; exec sleep 3600"]
              volumeMounts: [{ name: scratch, mountPath: /scratch }]`);
      const starts = async (): Promise<string> => (await own.kubectl(["exec", "writer", "--", "cat", "/scratch/starts"])).stdout;
      await eventually("the pod to write", async () => (await starts()) === "start\n");
      await own.mustLenj("power", "off", "node-1");
      await own.mustLenj("power", "on", "node-1");
      await eventually("it to find what it wrote", async () => (await starts()) === "start\nstart\n");
      // A snapshot's record of running images has to get onto the node's disk.
      const version = async (): Promise<string> => (await own.kubectl(["exec", "tool", "--", "/busybox", "cat", "/version"])).stdout;
      await own.mustLenj("image", "load", writeToolImage(`${own.state}/..`, "first"));
      await own.must(["run", "tool", "--image=example.com/tool:1", `--overrides={"spec":{"terminationGracePeriodSeconds":1}}`]);
      await eventually("the first image to run", async () => (await version()) === "first");
      await own.mustLenj("image", "load", writeToolImage(`${own.state}/..`, "second"));
      await own.mustLenj("snapshot", "save", "moved");
      await own.mustLenj("rewind", "moved");
      await eventually("the pod to run again", async () => (await version()) !== "");
      expect(await version()).toBe("first");
      await own.must(["delete", "pod", "tool"]);
      const { capacityBytes } = await disk();
      expect(capacityBytes).toBeLessThanOrEqual(2 ** 30);

      await own.mustLenj("stress", "node-1", "--storage", "950Mi");
      await eventually("the eviction", async () => (await statusOf("reason")) === "Evicted");
      expect(await statusOf("message")).toContain("The node was low on resource: ephemeral-storage");
      await own.must(["wait", "node/node-1", "--for=condition=DiskPressure"]);
      await own.mustLenj("clear", "--all");
      await eventually("the room to be back", async () => (await disk()).availableBytes > capacityBytes / 2);
    } finally {
      await own.down();
    }
  }, 240_000);

  it("end a store replica whose disk is full while the others go on; with room it follows again", async () => {
    const { name, restarts } = await eventually("a follower", async () => (await lab.processes()).find(({ role }) => role === "follower"));
    await lab.mustLenj("io-fault", name, "--error", "full");
    try {
      await eventually("the replica to end", async () => (await lab.process(name)).restarts > restarts);
      await lab.must(["create", "configmap", "despite-a-full-disk"]);
    } finally {
      await lab.mustLenj("clear", "--all");
    }
    await eventually("it to follow", async () => (await lab.process(name)).role === "follower");
    await lab.must(["delete", "configmap", "despite-a-full-disk"]);
  }, 180_000);
});

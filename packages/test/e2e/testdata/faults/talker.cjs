// Serves HTTP/1 on port 8080, gRPC on 8081, HTTP/2 on 8082 and a UDP echo on 7777. On port 9000, it calls another such pod over connections that it keeps open.
const { createSocket } = require("node:dgram");
const { once } = require("node:events");
const http = require("node:http");
const http2 = require("node:http2");
const { text } = require("node:stream/consumers");
const grpc = require("@grpc/grpc-js");

const datagrams = createSocket("udp4", (message, { port, address }) => datagrams.send(message, port, address)).bind(7777);

const codec = [Buffer.from, String];
const method = (path, isStream) => ({
  path,
  requestStream: isStream,
  responseStream: isStream,
  requestSerialize: codec[0],
  responseSerialize: codec[0],
  requestDeserialize: codec[1],
  responseDeserialize: codec[1],
});
const service = { add: method("/shop.Cart/Add", false), list: method("/shop.Cart/List", false), chat: method("/shop.Cart/Chat", true) };

const echo = (call, respond) => respond(null, call.request);
const server = new grpc.Server();
server.addService(service, { add: echo, list: echo, chat: (call) => call.pipe(call) });
server.bindAsync("[::]:8081", grpc.ServerCredentials.createInsecure(), () => {});
const respond = (request, response) =>
  void text(request).then((body) =>
    response
      .setHeader("x-client", request.socket.remoteAddress)
      .setHeader("x-port", request.socket.remotePort ?? 0)
      .end(body),
  );
http.createServer({ keepAliveTimeout: 0 }, respond).listen(8080);
http2.createServer((_, response) => response.end("x")).listen(8082);

const nested = "GET /nested HTTP/1.1\r\nHost: a\r\n\r\n";
let agent, client, chat, upload, session;
const calls = {
  async open(host) {
    agent?.destroy();
    client?.close();
    session?.destroy();
    agent = new http.Agent({ keepAlive: true });
    client = new (grpc.makeGenericClientConstructor(service, "Cart"))(`${host}:8081`, grpc.credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
    });
    const posted = await calls.post(host, "1");
    // If it failed while the request was under way, nobody would hear of that.
    chat = client.chat().on("error", () => {});
    return [posted, await calls.chat()].join();
  },
  async post(host, bytes) {
    const request = http.request({ host, port: 8080, method: "POST", path: `/${bytes}`, agent }).end("x".repeat(bytes));
    const [response] = await once(request, "response");
    return `${response.statusCode} ${(await text(response)).length} ${request.reusedSocket ? "reused" : "new"}`;
  },
  /** The address that the server sees. */
  async source(host, connection) {
    const [response] = await once(http.get({ host, port: 8080, agent: connection === "open" && agent }), "response");
    return `${response.resume().statusCode} ${response.headers["x-client"]}`;
  },
  /** Begins an upload whose body is itself a request. */
  async begin(host) {
    upload = http.request({ host, port: 8080, method: "POST", headers: { "content-length": 1 + nested.length }, agent });
    // The kernel tells who has sent last only to the tick.
    await new Promise((resolve) => setTimeout(resolve, 50));
    await new Promise((resolve) => upload.write(" ", resolve));
  },
  async finish() {
    const [response] = await once(upload.end(nested), "response");
    return String((await text(response)) === ` ${nested}`);
  },
  /** It never repeats a request. */
  async get2(host, path) {
    if (!session || session.closed || session.destroyed) session = http2.connect(`http://${host}:8082`).on("error", () => {});
    const stream = session.request({ ":path": `/${path}` });
    const [headers] = await once(stream, "response");
    return `${headers[":status"]} ${await text(stream)}`;
  },
  call: (_, name) => new Promise((resolve) => client[name]("OK", (error, reply) => resolve(reply ?? grpc.status[error.code]))),
  async chat() {
    chat.write("chatting");
    return (await once(chat, "data"))[0];
  },
};
http
  .createServer(({ url }, response) => {
    const [, name, ...args] = url.split("/");
    calls[name](...args).then(
      (result) => response.end(result),
      (error) => response.end(`${error.code}`),
    );
  })
  .listen(9000);

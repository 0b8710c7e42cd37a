"""A sidecar that speaks TLS outside its pod and cleartext inside, and answers DNS queries by asking the name server.

Arguments: how it connects to the application (own-address, loopback-source or client-address), and a file with a key and its certificate.
Without that file it speaks cleartext on both sides. It turns requests for /old into requests for /hit.
"""

import asyncio
import encodings.idna  # noqa: F401 (its user cannot read Python's files)
import os
import socket
import ssl
import sys

SO_ORIGINAL_DST = 80
SOURCE, PEM = sys.argv[1:]
AS_SERVER = AS_CLIENT = None
if PEM:
    AS_SERVER, AS_CLIENT = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.create_default_context(cafile=PEM)
    AS_SERVER.load_cert_chain(PEM)
    AS_CLIENT.check_hostname = False
    for context in AS_SERVER, AS_CLIENT:
        context.set_alpn_protocols(["h2", "http/1.1"])


def stream_socket() -> socket.socket:
    own = socket.socket()
    own.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, SOURCE == "client-address")
    own.setblocking(False)
    return own


def original_destination(client: asyncio.StreamWriter) -> tuple[str, int]:
    raw = client.get_extra_info("socket").getsockopt(socket.SOL_IP, SO_ORIGINAL_DST, 16)
    return socket.inet_ntoa(raw[4:8]), int.from_bytes(raw[2:4], "big")


async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    try:
        while data := await source.read(65536):
            sink.write(data.replace(b"GET /old", b"GET /hit"))
    except OSError:
        pass
    sink.close()


async def serve_incoming(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    own = stream_socket()
    if SOURCE == "client-address":
        own.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, 1337)
    own.bind(({"own-address": "", "loopback-source": "127.0.0.6"}.get(SOURCE, writer.get_extra_info("peername")[0]), 0))
    await asyncio.get_running_loop().sock_connect(own, original_destination(writer))
    answers, requests = await asyncio.open_connection(sock=own)
    await asyncio.gather(copy(reader, requests), copy(answers, writer))


async def serve_outgoing(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    answers, requests = await asyncio.open_connection(*original_destination(writer), ssl=AS_CLIENT)
    await asyncio.gather(copy(reader, requests), copy(answers, writer))


def serve_query(queries: socket.socket) -> None:
    query, client = queries.recvfrom(512)
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.settimeout(5)
        server.sendto(query, ("10.9.0.2", 53))
        queries.sendto(server.recv(512)[:-1] + b"\x63", client)


async def main() -> None:
    listeners = [stream_socket(), stream_socket()]
    queries = socket.socket(type=socket.SOCK_DGRAM)
    for own, address in zip([*listeners, queries], [("", 15006), ("", 15001), ("127.0.0.1", 15053)], strict=True):
        own.bind(address)
    await asyncio.start_server(serve_incoming, sock=listeners[0], ssl=AS_SERVER)
    await asyncio.start_server(serve_outgoing, sock=listeners[1])
    asyncio.get_running_loop().add_reader(queries, serve_query, queries)
    print(flush=True)
    await asyncio.Event().wait()


os.setgid(1337)
if SOURCE != "client-address":
    os.setuid(1337)
asyncio.run(main())

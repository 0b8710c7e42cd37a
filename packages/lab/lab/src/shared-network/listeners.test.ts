import { parseLoopbackListeners } from "./listeners.js";

it("finds what responds on loopback", () => {
  const listing = `udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:*
udp UNCONN 0 0 0.0.0.0:41234 0.0.0.0:*
tcp LISTEN 0 511 192.0.2.1:80 0.0.0.0:*
tcp LISTEN 0 511 0.0.0.0:22 0.0.0.0:*
tcp LISTEN 0 511 *:5001 *:*
tcp LISTEN 0 511 [::1]:631 [::]:*
tcp LISTEN 0 511 [::ffff:127.0.0.1]:9092 *:*
`;
  expect(parseLoopbackListeners(listing).map((one) => Object.values(one).join(" "))).toEqual([
    "udp 127.0.0.53 53",
    "tcp 127.0.0.1 22",
    "tcp 127.0.0.1 5001",
    "tcp ::1 5001",
    "tcp ::1 631",
    "tcp 127.0.0.1 9092",
  ]);
});

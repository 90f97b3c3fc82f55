import { decodeFrame, encodeFrame } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import {
  ACK_AFTER_FRAMES,
  CALL_ABORTED,
  CALL_MALFORMED,
  COMMAND_HEARTBEAT,
  RESERVED_MIN,
  Session,
} from "../src/internal.ts";
import { Client, encodeText, Link, Server, text } from "./rig.ts";

test("requests are answered in both directions", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  const answers: string[] = [];

  client.ask("from the member");
  server.machine.call(5n, 2, encodeText("from the server"), (error, body) =>
    answers.push(`${error} ${text(body)}`),
  );
  link.pump();

  expect(client.answers).toEqual(["from the member→0 from the member"]);
  expect(answers).toEqual(["0 from the server"]);
});

test("an answer given while the connection is broken reaches the caller by the next one (N1)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  client.ask("slow");
  link.pump();
  link.cut();

  server.asked[0]?.respond(0, encodeText("done"));
  new Link(client, server).pump();

  expect(client.answers).toEqual(["slow→0 done"]);
  expect(server.bodies).toEqual(["slow"]);
});

test("a reconnect sends what was not received, and never an old greeting (N3, N4)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const first = new Link(client, server).pump();
  client.ask("a");
  first.collect();
  first.cut();
  client.ask("b");

  const second = new Link(client, server).pump();

  expect(server.bodies).toEqual(["a", "b"]);
  expect(client.answers).toEqual(["a→0 a", "b→0 b"]);
  expect(second.connection.isOpen).toBe(true);
});

test("a request sent twice is processed once, an answer sent twice is given once (N8)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const first = new Link(client, server).pump();
  client.ask("a");
  first.collect();
  first.feedServer();
  first.cut();

  new Link(client, server).pump().cut();
  new Link(client, server).pump();

  expect(server.bodies).toEqual(["a"]);
  expect(client.answers).toEqual(["a→0 a"]);
});

test("a cancelled call is not called back, neither by its answer nor by the end (N9)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  const cancel = client.ask("a");
  link.collect();

  cancel?.();
  link.pump();
  client.machine.session.close();

  expect(server.bodies).toEqual(["a"]);
  expect(client.answers).toEqual([]);
  expect(client.machine.session.pendingCount).toBe(0);
});

test("a call cancelled before it could be sent never is", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const cancel = client.ask("a");
  client.ask("b");

  cancel?.();
  new Link(client, server).pump();

  expect(server.bodies).toEqual(["b"]);
});

test("a damaged frame stops the stream at that frame (N11)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  client.ask("a");
  link.collect();
  link.toServer[20] = (link.toServer[20] ?? 0) ^ 1;

  expect(() => link.feedServer()).toThrow(/checksum/);
  expect(server.bodies).toEqual([]);
});

test("an error that is no 16-bit number is a bug of the handler, not sent (N12)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  client.ask("a");
  link.pump();

  expect(() => server.asked[0]?.respond(-22, encodeText(""))).toThrow(/16-bit/);
});

test("an answer with an error carries a body (N13)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  client.ask("a");
  link.pump();

  server.asked[0]?.respond(3, encodeText("job 12"));
  link.pump();

  expect(client.answers).toEqual(["a→3 job 12"]);
});

test("a new server counts from one, and gets the unanswered requests again in their order (N14)", () => {
  const client = new Client(5n);
  const [old, next] = [new Server(1n), new Server(2n)];
  old.isEcho = false;
  const link = new Link(client, old).pump();
  for (const body of ["a", "b", "c"]) client.ask(body);
  link.pump();
  old.asked[1]?.respond(0, encodeText("from old"));
  link.pump();
  link.cut();

  new Link(client, next).pump();

  expect(client.log).toEqual(["greeted 1 new", "greeted 2 new"]);
  expect(next.bodies).toEqual(["a", "c"]);
  expect(client.answers).toEqual(["b→0 from old", "a→0 a", "c→0 c"]);
});

test("an answer owed to the old server is not given to the new one, however late it comes (N15)", () => {
  const client = new Client(5n);
  const [old, next] = [new Server(1n), new Server(2n)];
  client.isEcho = false;
  const link = new Link(client, old).pump();
  old.machine.call(5n, 2, encodeText("from old"), () => {});
  old.machine.call(5n, 2, encodeText("from old too"), () => {});
  link.pump();
  link.cut();
  client.asked[0]?.respond(0, encodeText("before the new server"));
  const second = new Link(client, next).pump();
  const answers: string[] = [];
  next.machine.call(5n, 2, encodeText("from next"), (error, body) => answers.push(`${error} ${text(body)}`));
  second.pump();

  client.asked[1]?.respond(0, encodeText("after it"));
  client.asked[2]?.respond(0, encodeText("for next"));
  second.pump();

  expect(answers).toEqual(["0 for next"]);
});

test("a call bound to one server is aborted by the next, ordinary ones wait until it is introduced (N16)", () => {
  const client = new Client(5n);
  const [old, next] = [new Server(1n), new Server(2n)];
  old.isEcho = false;
  client.isIntroducing = false;
  const link = new Link(client, old).pump();
  const bound: number[] = [];
  client.machine.call(3, encodeText("join"), (error) => bound.push(error), true);
  client.ask("ordinary");
  link.pump();
  expect(old.bodies).toEqual(["join"]);
  link.cut();

  const second = new Link(client, next).pump();
  expect(bound).toEqual([CALL_ABORTED]);
  client.machine.call(3, encodeText("reclaim"), (error) => bound.push(error), true);
  second.pump();
  expect(next.bodies).toEqual(["reclaim"]);
  client.machine.introduced(2n);
  second.pump();

  expect(next.bodies).toEqual(["reclaim", "ordinary"]);
  expect(bound).toEqual([CALL_ABORTED, 0]);
});

test("an introduction that failed is repeated with the same server", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  client.isIntroducing = false;
  server.isEcho = false;
  const bound: number[] = [];
  const link = new Link(client, server).pump();
  client.machine.call(3, encodeText("join"), (error) => bound.push(error), true);
  link.pump();

  client.machine.introductionFailed(1n);
  link.cut();
  client.isIntroducing = true;
  client.ask("ordinary");
  new Link(client, server).pump();

  expect(bound).toEqual([CALL_ABORTED]);
  expect(client.log).toEqual(["greeted 1 new", "greeted 1"]);
  expect(server.bodies).toEqual(["join", "ordinary"]);
});

test("requests and answers submitted in one order arrive in that order (N21)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  client.isEcho = false;
  const seen: string[] = [];
  server.machine.call(5n, 2, encodeText("invalidate"), () => seen.push("invalidated"));
  link.pump();
  server.isEcho = false;

  client.ask("1");
  client.asked[0]?.respond(0, encodeText(""));
  client.ask("2");
  link.collect();
  const request = server.asked.push.bind(server.asked);
  server.asked.push = (...items) => {
    for (const { body } of items) seen.push(body);
    return request(...items);
  };
  link.pump();

  expect(seen).toEqual(["1", "invalidated", "2"]);
});

test("a request that is answered late holds up nobody (N22)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  client.ask("blocked");
  link.pump();
  server.isEcho = true;

  client.ask("quick");
  link.pump();
  server.asked[0]?.respond(0, encodeText("at last"));
  link.pump();

  expect(client.answers).toEqual(["quick→0 quick", "blocked→0 at last"]);
});

test("ten thousand requests in flight are answered in any order, across a reconnect and a new server (N23)", () => {
  const client = new Client(5n);
  const [old, next] = [new Server(1n), new Server(2n)];
  old.isEcho = false;
  next.isEcho = false;
  const link = new Link(client, old).pump();
  const bodies = Array.from({ length: 10_000 }, (_, index) => `request ${index}`);
  for (const body of bodies) client.ask(body);
  link.pump();
  for (const { respond, body } of old.asked.toReversed())
    if (body.endsWith("7")) respond(0, encodeText("old"));
  link.pump();
  link.cut();

  const second = new Link(client, next).pump();
  for (const { respond } of next.asked.toReversed()) respond(0, encodeText("next"));
  second.pump();

  expect(next.bodies).toEqual(bodies.filter((body) => !body.endsWith("7")));
  expect(client.answers).toHaveLength(10_000);
  expect(new Set(client.answers).size).toBe(10_000);
});

test("a steady flow over one connection goes on however much has been acknowledged", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  for (let round = 0; round < 40; round += 1) {
    for (let index = 0; index < 5; index += 1) {
      client.ask(`${round}.${index} ${"x".repeat(index * 2000)}`);
      link.collect();
    }
    link.pump();
    expect(client.answers).toHaveLength(5 * (round + 1));
  }
});

test("closing aborts every call, sent or waiting, once (N26)", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  client.ask("sent");
  link.pump();
  link.cut();
  client.ask("waiting");

  client.machine.session.close();
  client.machine.session.close();

  expect(client.answers).toEqual([`sent→${CALL_ABORTED} `, `waiting→${CALL_ABORTED} `]);
  expect(client.ask("late")).toBeUndefined();
});

test("one-way traffic is acknowledged alone, so that the sender can forget", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.isEcho = false;
  for (let index = 0; index < ACK_AFTER_FRAMES; index += 1) client.ask("a");
  link.collect();
  link.feedServer();

  const { command, recvSeq } = decodeFrame(link.toClient);
  expect([command, recvSeq]).toEqual([COMMAND_HEARTBEAT, ACK_AFTER_FRAMES]);
});

test("a request that its handler cannot decode is answered as malformed, and the session goes on", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  const push = server.asked.push.bind(server.asked);
  server.asked.push = (...items) => {
    if (items[0]?.body === "bad") throw new RangeError("LockRequest has 65 bytes, not 3");
    return push(...items);
  };

  client.ask("bad");
  client.ask("good");
  link.pump();

  expect(client.answers).toEqual([`bad→${CALL_MALFORMED} `, "good→0 good"]);
});

test("any other error of a handler is not swallowed", () => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  server.asked.push = () => {
    throw new TypeError("a bug");
  };
  client.ask("a");
  link.collect();

  expect(() => link.feedServer()).toThrow("a bug");
});

test("a body may be written to again as soon as the call or the response returned", () => {
  const client = new Client(5n);
  const [old, next] = [new Server(1n), new Server(2n)];
  old.isEcho = false;
  const link = new Link(client, old).pump();
  const scratch = encodeText("mine");
  client.machine.call(1, scratch, () => {});
  link.pump();
  scratch.fill(0);
  link.cut();

  new Link(client, next).pump();

  expect(next.bodies).toEqual(["mine"]);
});

test.each([
  ["a gap in the numbers", { seq: 3, recvSeq: 0, id: 1, command: 1, flags: 0 }],
  ["an acknowledgement of what was never sent", { seq: 1, recvSeq: 9, id: 1, command: 1, flags: 0 }],
  ["an answer nobody asked for", { seq: 1, recvSeq: 0, id: 4, command: 1, flags: 1 }],
  ["a reserved command", { seq: 1, recvSeq: 0, id: 1, command: RESERVED_MIN + 2, flags: 0 }],
  ["an unnumbered request", { seq: 0, recvSeq: 0, id: 1, command: 1, flags: 0 }],
])("%s cuts the connection off", (_, header) => {
  const [client, server] = [new Client(5n), new Server(1n)];
  const link = new Link(client, server).pump();
  link.toServer = encodeFrame({ ...header, error: 0 }, encodeText(""));

  expect(() => link.feedServer()).toThrow(expect.objectContaining({ category: "protocol" }));
  expect(server.bodies).toEqual([]);
});

test("nothing of an earlier body is left in what is sent later from the same memory (N27)", () => {
  const [first, second] = ["a", "b"].map((letter) => {
    const session = new Session({ request: () => {}, output: () => {} }, false);
    for (let number = 0; number < 100; number += 1)
      session.call(1, encodeText(letter.repeat(1000)), () => {});
    session.drain(() => true);
    session.connected(100);
    const bytes: Uint8Array[] = [];
    for (let number = 0; number < 100; number += 1) session.call(1, encodeText("c".repeat(number)), () => {});
    session.drain((chunk) => bytes.push(chunk.slice()) > 0);
    return bytes;
  });

  expect(first?.length).toBeGreaterThan(0);
  expect(first).toEqual(second);
});

test("a reserved command cannot be called", () => {
  const session = new Session({ request: () => {}, output: () => {} }, false);

  expect(() => session.call(COMMAND_HEARTBEAT, encodeText(""), () => {})).toThrow(RangeError);
  expect(() => session.call(1, new Uint8Array(2 ** 20 + 1), () => {})).toThrow(RangeError);
});

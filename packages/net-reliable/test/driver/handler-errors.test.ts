/* A handler that throws fails its request, and nothing else. */
import { SILENT_LOGGER } from "@holdfast/environment";
import { expect, test } from "vitest";
import {
  CALL_FAILED,
  type RequestHandler,
  startClientSession,
  startServerSessions,
} from "../../src/index.ts";
import { encodeText, World, text } from "./rig.ts";

const identity = { key: new Uint8Array(32).fill(3) };
const BUG = new TypeError("a bug");

const HANDLERS: Record<string, RequestHandler> = {
  "at once": () => {
    throw BUG;
  },
  // oxlint-disable-next-line typescript/no-misused-promises, typescript/strict-void-return -- programs write such handlers
  "in a promise": () => Promise.reject(BUG),
  "before a late answer": (_rid, _command, _body, respond) => {
    queueMicrotask(() => respond(0, encodeText("late")));
    throw BUG;
  },
};

test.each(Object.entries(HANDLERS))(
  "a handler that throws %s leaves no caller waiting",
  async (_, failing) => {
    const [world, logged, told] = [new World(), [] as object[], [] as unknown[]];
    const handle: RequestHandler = (rid, command, body, respond, id) =>
      command === 1 ? failing(rid, command, body, respond, id) : respond(0, body);
    const log = { ...SILENT_LOGGER, warn: (facts: object) => void logged.push(facts) };
    const server = await startServerSessions(
      { identity, listenAddress: "memory:1", handle },
      Object.assign(Object.create(world.ports), { log }),
    );
    const onHandlerError = (error: unknown) => void told.push(error);
    const session = startClientSession(
      { identity, address: server.address, handle, onHandlerError },
      world.ports,
    );
    await world.clock.advance(50);

    const failures = Promise.allSettled([
      session.request(1, encodeText("")),
      server.request(session.rid, 1, encodeText("")),
    ]);
    const next = session.request(2, encodeText("next"));
    await world.clock.advance(50);

    for (const failure of await failures)
      expect(failure).toMatchObject({ reason: { facts: { error: CALL_FAILED } } });
    expect(text(await next)).toBe("next");
    expect([logged, told]).toEqual([[{ event: "session.handler-failed", command: 1, err: BUG }], [BUG]]);
  },
);

test("a text as an answer fails the request, and does not arrive as zeros", async () => {
  const [world, told] = [new World(), [] as unknown[]];
  const handle: RequestHandler = (_rid, _command, _body, respond) => respond(0, "hello" as never);
  const onHandlerError = (error: unknown) => void told.push(String(error));
  const options = { identity, listenAddress: "memory:1", handle, onHandlerError };
  const { address } = await startServerSessions(options, world.ports);
  const answers = Promise.allSettled([
    startClientSession({ identity, address }, world.ports).request(1, encodeText("")),
  ]);
  await world.clock.advance(100);

  expect(await answers).toMatchObject([{ reason: { facts: { error: CALL_FAILED } } }]);
  expect(told).toEqual(['TypeError: the body of an answer must be a Uint8Array, not "hello"']);
});

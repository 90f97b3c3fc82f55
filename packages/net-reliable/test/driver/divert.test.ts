import { expect, test } from "vitest";
import { startServerSessions } from "../../src/index.ts";
import { encodeText, identity, text, timing, World } from "./rig.ts";

test("a diverted connection gets all later bytes and outlives the time for a greeting, beside a session", async () => {
  const world = new World();
  const heard: string[] = [];
  let offerCount = 0;
  const server = await startServerSessions(
    {
      identity,
      listenAddress: "memory:1",
      term: 1n,
      handle: (_rid, _command, body, respond) => respond(0, body),
      divert: (_, first) => {
        offerCount += 1;
        if (first.length !== "other".length) return undefined;
        return {
          data: (bytes) => void heard.push(text(bytes)),
          closed: () => void heard.push("closed"),
          drained: () => {},
        };
      },
    },
    world.ports,
  );
  world.serverAddress = server.address;
  const client = world.client();
  const stream = await world.network.dial(server.address);
  stream.start({ data: () => {}, closed: () => {}, drained: () => {} });

  stream.write(encodeText("other"));
  await world.clock.advance(2 * timing.greetingTimeoutMs);
  client.ask("hello");
  stream.write(encodeText("later"));
  stream.close();
  await world.clock.advance(50);

  expect(heard).toEqual(["later", "closed"]);
  expect(client.log).toContain("hello→hello");
  expect(offerCount).toBe(2);
});

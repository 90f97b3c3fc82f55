import { expect, test } from "vitest";
import { startClientSession, startServerSessions } from "../../src/index.ts";
import { encodeText, identity, text, timing, World } from "./rig.ts";

test.each([
  { slowCount: 3, outcome: "stored" },
  { slowCount: 4, outcome: "ERR_HOLDFAST_STREAM_CUT" },
])(
  "an upload to a busy server, after $slowCount greetings that time out: $outcome",
  async ({ slowCount, outcome }) => {
    const world = new World();
    const { clock, network } = world;
    let slowLeft = 0;
    const transport = {
      dial: (address: string) => (slowLeft-- > 0 ? new Promise<never>(() => {}) : network.dial(address)),
      listen: network.listen.bind(network),
    };
    const handleStream = async () => ({ body: encodeText("stored") });
    const { address } = await startServerSessions(
      { identity, listenAddress: "memory:1", handleStream },
      world.ports,
    );
    const client = startClientSession({ identity, address }, world.portsWith({ transport }));
    await clock.advance(1000);
    slowLeft = slowCount;

    const answer = client.requestStream(1, encodeText("a")).then(
      ({ body }) => text(body),
      ({ code }) => code,
    );
    await clock.advance(5 * timing.greetingTimeoutMs);

    expect(await answer).toBe(outcome);
  },
);

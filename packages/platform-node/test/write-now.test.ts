import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { createNodeTransport } from "../src/index.ts";

const PIECE_BYTES = 50_001;

async function connect(scheme = "tcp") {
  const transport = createNodeTransport(scheme === "tls" ? { key: new Uint8Array(32).fill(3) } : {});
  const pieces: Buffer[] = [];
  const [begun, all] = [Promise.withResolvers<void>(), Promise.withResolvers<Buffer>()];
  const data = (bytes: Uint8Array): void => {
    pieces.push(Buffer.from(bytes));
    begun.resolve();
  };
  const listener = await transport.listen(`${scheme}://127.0.0.1:0`, (accepted) =>
    accepted.start({ data, closed: () => all.resolve(Buffer.concat(pieces)), drained: () => {} }),
  );
  onTestFinished(() => listener.close());
  const stream = await transport.dial(listener.address);
  stream.start({ data: () => {}, closed: () => {}, drained: () => {} });
  return { stream, begun: begun.promise, received: all.promise };
}

test.each(["tcp", "tls"])(
  "writeNow keeps its place among writes, and sends nothing after close: %s",
  async (scheme) => {
    const { stream, received } = await connect(scheme);

    stream.writeNow?.(Buffer.from("a"));
    stream.write(Buffer.from("b"));
    stream.writeNow?.(Buffer.from("c"));
    stream.close();

    expect(stream.writeNow?.(Buffer.from("d"))).toBe(false);
    expect(String(await received)).toBe("abc");
  },
);

test("writeNow keeps the order of bytes in a full socket, and leaves its buffer to the caller", async () => {
  const { stream, begun, received } = await connect();
  const sent: Buffer[] = [];
  const fill = (): void => {
    for (let hasRoom = true; hasRoom;) {
      const piece = randomBytes(PIECE_BYTES);
      sent.push(Buffer.from(piece));
      hasRoom = stream.writeNow?.(piece) === true;
      piece.fill(0);
    }
  };

  fill();
  // The kernel has room again, while earlier bytes still wait in this process.
  await begun;
  fill();
  stream.close();

  expect((await received).equals(Buffer.concat(sent))).toBe(true);
});

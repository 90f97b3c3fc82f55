import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { createNodeTransport } from "@holdfast/platform-node";
import { expect, onTestFinished, test } from "vitest";
import { Dial } from "../../../src/cli/doctor/card.ts";
import { DoctorNetwork } from "../../../src/cli/doctor/doctor-network.ts";
import type { OpenedVolume } from "@holdfast/volume-node";

const key = new Uint8Array(32).fill(7);

/** Dials a member's listener through a path that breaks after so many bytes of a connection. */
async function outcomeThrough(bytesMax: number): Promise<number> {
  const listener = await createNodeTransport({ key }).listen("tls://127.0.0.1:0", (stream) =>
    stream.destroy(),
  );
  const path = createServer((near) => {
    const far = connect(Number(new URL(listener.address).port), "127.0.0.1");
    far.on("error", () => near.destroy()).pipe(near);
    near.on("error", () => far.destroy()).on("close", () => far.destroy());
    near.on("data", (bytes) => (near.bytesRead > bytesMax ? near.destroy() : far.write(bytes)));
  });
  await once(path.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => listener.close().then(() => void path.close()));
  // Dialling needs only the key.
  const network = new DoctorNetwork({ superBlock: { key } } as OpenedVolume, new AbortController().signal);
  const address = `tls://127.0.0.1:${(path.address() as AddressInfo).port}`;
  return (await network.dial({ host: "b", name: "b", address, isHostOnly: false })).outcome;
}

test.each([1200, 8900])(
  "the doctor does not pass a network that loses packets above %i bytes",
  async (bytesMax) => {
    expect(await outcomeThrough(bytesMax)).toBe(Dial.onlySmall);
  },
);

test("a sound network passes, and a closed one is not blamed on the size of packets", async () => {
  expect(await outcomeThrough(Infinity)).toBe(Dial.reached);
  expect(await outcomeThrough(0)).toBe(Dial.failed);
});

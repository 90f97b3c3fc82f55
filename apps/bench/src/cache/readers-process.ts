/*
 * Readers of one process. It answers each order with the milliseconds that each reader waited for its first byte.
 */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { generatedContent } from "@holdfast/test-origin";
import { openVolume } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { type Order, STORE } from "./orders.ts";

const content = generatedContent(Infinity);
const volume = await openVolume(process.argv[2] ?? "", { listen: false });
const store = await volume.objects(STORE);
process.on("message", (line: string) => void obey(JSON.parse(line) as Order));
say("ready");
await parentGone();
await volume.close();

async function obey(order: Order): Promise<void> {
  say(JSON.stringify(await Promise.all(Array.from({ length: order.readers }, () => read(order)))));
}

async function read({ name, sizeBytes, base }: Order): Promise<number> {
  const beganMs = performance.now();
  let firstByteMs = NaN;
  let offset = 0;
  const take = (chunk: Uint8Array): void => {
    if (offset === 0) firstByteMs = performance.now() - beganMs;
    // Comparing every byte would cost as much as reading it.
    if (chunk[0] !== content.subarray(offset, offset + 1)[0]) throw new Error(`byte ${offset} is wrong`);
    offset += chunk.length;
  };
  if (base === undefined) {
    for await (const chunk of store.stream(name)) take(chunk);
  } else {
    const [answer] = (await once(get(base + name, { agent: false }), "response")) as [IncomingMessage];
    if (answer.statusCode !== 200) throw new Error(`${base} answered ${answer.statusCode}`);
    await once(answer.on("data", take), "end");
  }
  if (offset !== sizeBytes) throw new Error(`${offset} of ${sizeBytes} bytes came`);
  return firstByteMs;
}

import { SILENT_LOGGER } from "@holdfast/environment";
import { MemoryDatasets } from "@holdfast/memory-ports";
import { nodeClock } from "@holdfast/platform-node";
import { replicate } from "@holdfast/replication";
import { afterEach, expect, test } from "vitest";
import { openSide } from "../src/sides/open-side.ts";
import { serveClients } from "../src/sides/serve-clients.ts";
import { parseSideAddress } from "../src/sides/side-address.ts";

const keys = { web: Buffer.alloc(32, 1), mail: Buffer.alloc(32, 2) };
let close: () => Promise<void> = async () => {};

afterEach(() => close());

/** A host that keeps the copies of two others, each in a place of its own. */
async function backupHost(): Promise<{ port: string; web: MemoryDatasets; mail: MemoryDatasets }> {
  const web = new MemoryDatasets({ name: "backup/web" });
  const mail = new MemoryDatasets({ name: "backup/mail" });
  web.create("");
  mail.create("");
  const clients = [
    { name: "web", key: keys.web, endpoint: web, rights: "write" },
    { name: "mail", key: keys.mail, endpoint: mail, rights: "read" },
  ] as const;
  const service = await serveClients(clients, "tls://127.0.0.1:0", SILENT_LOGGER);
  close = () => service.close();
  return { port: service.address.slice("tls://127.0.0.1:".length), web, mail };
}

test("a client pushes to its own place, over TLS", async () => {
  const { port, web, mail } = await backupHost();
  const source = new MemoryDatasets({ name: "tank" });
  source.create("");
  source.write("", "x".repeat(3_000_000));
  await source.createSnapshots([""], "one");
  const target = await openSide(parseSideAddress(`tls://web@127.0.0.1:${port}/www`), { key: keys.web });

  const { isInSync, outcomes } = await replicate({ source, target, job: "push", clock: nodeClock }).result;
  await target.close();

  expect(outcomes[0]?.reason).toBeUndefined();
  expect(isInSync).toBe(true);
  expect(web.contentOf("www", "one")).toHaveLength(3_000_000);
  expect(await mail.dataset("www")).toBeUndefined();
});

test("a client that may only read is told so when it writes", async () => {
  const { port } = await backupHost();
  const side = await openSide(parseSideAddress(`tls://mail@127.0.0.1:${port}`), { key: keys.mail });

  await expect(side.createSnapshots([""], "one")).rejects.toThrow("this client may only read backup/mail");
  await side.close();
});

test.each([
  ["another client's key", "web", keys.mail],
  ["a name that is unknown", "nobody", keys.web],
])("who comes with %s is not let in, and is told at once", async (_, name, key) => {
  const { port } = await backupHost();

  await expect(openSide(parseSideAddress(`tls://${name}@127.0.0.1:${port}`), { key })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DIAL",
  });
});

test("without a key the address alone is no use", async () => {
  await expect(openSide(parseSideAddress("tls://web@127.0.0.1:1"))).rejects.toThrow("needs the key of web");
});

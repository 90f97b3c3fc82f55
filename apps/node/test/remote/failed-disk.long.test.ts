/* What clients, probes and commands are told of a disk that answers with errors. */
import { mkdtemp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { folderDisk, hasTools } from "@holdfast/database/test/waits/disks";
import { Program, useWorkplace } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, DeviceError, makeClientKey } from "../../src/index.ts";

const place = useWorkplace();
const PATIENTLY = { interval: 100 };

async function newDisk() {
  const folder = await mkdtemp(place.path("disk-"));
  return { folder, disk: await folderDisk(folder) };
}

async function volumeOnDisk() {
  const { folder, disk } = await newDisk();
  const url = join(disk.location, "volume.hf");
  await place.succeed(["mkfs", url, "--size", "64M"]);
  return { folder, disk, url };
}

async function ask(url: string): Promise<[number, string]> {
  const response = await fetch(url);
  return [response.status, await response.text()];
}

describe.runIf(hasTools)("a disk that fails", () => {
  test.each(["EIO", "ENOSPC"] as const)(
    "with %s is named to the clients and probes of `run`",
    async (fault) => {
      const { folder, disk, url } = await volumeOnDisk();
      const clients = join(folder, "clients.yaml");
      await place.succeed(["client", "add", clients, "shop", "--write", "main"]);
      const key = await readFile(join(folder, "shop.key"));
      const words = ["--clients", clients, "--clients-listen", "tls://127.0.0.1:0", "--http", "127.0.0.1:0"];
      const started = await (await place.member(url, words, { env: disk.env })).started;
      const [address, http] = [Reflect.get(started, "clientsAddress"), Reflect.get(started, "http")];
      const client = await connect(address, { key, connectTimeoutMs: 4000 });
      onTestFinished(() => client.close());
      const items = (await client.dataset()).as("text");
      await items.put("before", "kept");
      const named = (code: string): object => ({
        code,
        message: expect.stringContaining(fault),
        cause: expect.any(DeviceError),
      });
      const probed = expect.stringMatching(
        new RegExp(
          `^The disk fails \\(ERR_HOLDFAST_DEVICE_\\w+, ${fault}\\), so this process cannot write.\n$`,
        ),
      );

      await disk.break(fault);

      await expect(items.put("during", "lost")).rejects.toMatchObject(named("ERR_HOLDFAST_OUTCOME_UNKNOWN"));
      await Promise.all(
        [items.get("before"), connect(address, { key, connectTimeoutMs: 4000 })].map((call) =>
          expect(call).rejects.toMatchObject(named("ERR_HOLDFAST_CLIENT_UNREACHABLE")),
        ),
      );
      expect([await ask(`${http}readyz`), await ask(`${http}healthz`)]).toEqual([
        [503, probed],
        [200, probed],
      ]);

      await disk.mend();

      await expect.poll(() => items.get("before"), PATIENTLY).toBe("kept");
      await items.put("after", "kept");
      expect([await ask(`${http}readyz`), await ask(`${http}healthz`)]).toEqual([
        [200, "ok\n"],
        [200, "ok\n"],
      ]);
    },
  );

  test("is named to the clients of a program, whose service then stops listening", async () => {
    const { disk } = await newDisk();
    const key = makeClientKey("shop");
    const program = new Program(
      disk.location,
      `const db = await open(folder);
      await db.put("before", 1);
      const clients = [{ key: ${JSON.stringify(key)}, write: ["*"] }];
      console.log((await db.presentVolume().serveClients({ listen: "tls://127.0.0.1:0", clients })).address);
      process.stdin.resume();`,
      { env: disk.env },
    );
    const client = await connect(String(await program.line()), { key, connectTimeoutMs: 4000 });
    onTestFinished(() => client.close());
    const items = (await client.dataset()).as("json");
    await items.put("first", "kept");

    await disk.break("ENOSPC");

    await expect(items.put("during", "lost")).rejects.toMatchObject({
      code: "ERR_HOLDFAST_OUTCOME_UNKNOWN",
      cause: expect.any(DeviceError),
    });
    await expect(items.get("first")).rejects.toThrow("ECONNREFUSED");
  });

  test("is named by the readiness probe of a database", async () => {
    const { disk } = await newDisk();
    const program = new Program(
      disk.location,
      `const { createStatusHandler } = await import(HOLDFAST);
      const { createServer } = await import("node:http");
      const db = await open(folder);
      await db.put("before", 1);
      const server = createServer(createStatusHandler(db)).listen(0, "127.0.0.1", () => console.log(server.address().port));
      process.stdin.once("data", () => db.put("during", 2).catch((error) => console.log(error.code)));`,
      { env: disk.env },
    );
    const readyz = `http://127.0.0.1:${await program.line()}/readyz`;
    await expect.poll(() => ask(readyz), PATIENTLY).toEqual([200, "ok\n"]);

    await disk.break("ENOSPC");
    program.child.stdin?.write("\n");

    await expect
      .poll(() => ask(readyz), PATIENTLY)
      .toEqual([503, expect.stringMatching(/^The disk fails \(.*ENOSPC\)/)]);
  });

  test("is named by a command that cannot elect a server", async () => {
    const { disk, url } = await volumeOnDisk();
    await disk.break("ENOSPC");

    const { code, stderr } = await place.run(["put", url, "key", "value", "--wait", "5"], {
      env: disk.env,
      isNewProcess: true,
    });

    expect(stderr).toMatch(/the device refuses the election of a server: .*ENOSPC/);
    expect(code).not.toBe(0);
  });
});

/* The service of the guide's page on deploys, as it stands there, with a job that waits for the test. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { open } from "holdfast";
import { expect, onTestFinished, test } from "vitest";
import { EXAMPLES, startExample } from "./example.ts";

/** It ends at the second signal. In between it counts the listeners, because its own would keep the process alive. */
const WORK = `mail.work(() => new Promise((resolve) => {
  process.once("SIGINT", () => setImmediate(() => {
    const count = process.listenerCount("SIGINT");
    process.once("SIGINT", resolve);
    console.log("listeners: " + count);
  }));
  console.log("sending");
}));`;

test("the guide's service finishes its job although Ctrl-C arrives twice, as under npm start", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-stopping-"));
  symlinkSync(join(EXAMPLES, "node_modules"), join(folder, "node_modules"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
  const page = readFileSync(join(EXAMPLES, "../../docs/guide/upgrading.md"), "utf8");
  const [, service = ""] = /^```js\n([^]*?)^```$/m.exec(page) ?? [];
  const path = join(folder, "service.mjs");
  writeFileSync(
    path,
    service
      .replace("listen(3000", "listen(0")
      .replace("timeout(5000)", "timeout(1e6)")
      .replace(/mail\.work\(.*\);/, WORK),
  );
  // Without patient times: it shares the folder with the guide's program, which keeps the defaults.
  const db = await open(join(folder, "data"));
  onTestFinished(() => db.close());
  const mail = await db.queue("mail");
  await mail.add({ to: "ada" }, { attempts: 1 });
  const child = startExample(path, [], ["env", `DATA=${join(folder, "data")}`, process.execPath]);
  onTestFinished(async () => void (await child.stop("SIGKILL")));
  await child.output.until(/sending/);

  child.signal("SIGINT");
  const [, listenersCount] = await child.output.until(/listeners: (\d+)/);
  child.signal("SIGINT");

  expect([listenersCount, await child.ended]).toEqual(["1", 0]);
  expect(await mail.counts()).toMatchObject({ done: 1, failed: 0 });
});

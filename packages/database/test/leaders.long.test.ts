import { once } from "node:events";
import { keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere, openPatiently } from "./stage.ts";

async function twoHandles(): Promise<[Database, Database]> {
  const folder = await newFolder();
  return [await openHere(folder), await openHere(folder)];
}

test.each(["close", "signal"])(
  "after %s the next leader does not start while the old one works",
  async (way) => {
    const [first, second] = await twoHandles();
    const [stopping, begun] = [new AbortController(), Promise.withResolvers<void>()];
    const seen: unknown[] = [];
    const leading = first.leader(
      "billing",
      async (lock) => {
        begun.resolve();
        await once(lock.signal, "abort");
        seen.push(lock.isHeld, await second.tryLock("billing"));
        await first.put("round", "finished");
      },
      { signal: stopping.signal },
    );
    await begun.promise;
    const following = second.leader("billing", async () => seen.push(await second.get("round")));

    await Promise.all([way === "close" ? first.close() : stopping.abort(), leading, following]);

    expect(seen).toEqual([false, undefined, "finished"]);
  },
);

test("a candidate of a closing handle does not begin to lead", async () => {
  const db = await openHere(await newFolder());
  const begun = Promise.withResolvers<void>();
  let leadersCount = 0;
  const candidates = [1, 2].map(() =>
    db.leader("billing", async ({ signal }) => {
      leadersCount += 1;
      begun.resolve();
      await once(signal, "abort");
    }),
  );
  await begun.promise;

  await Promise.all([db.close(), ...candidates]);

  expect(leadersCount).toBe(1);
});

test("close with an aborted signal does not wait for a leader", async () => {
  const folder = await newFolder();
  const [first, second] = [await openPatiently(folder), await openHere(folder)];
  const [begun, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const leading = first.leader("billing", () => {
    begun.resolve();
    return done.promise;
  });
  await begun.promise;

  await Promise.allSettled([first.close({ signal: AbortSignal.abort() })]);

  expect((await second.lock("billing")).isHeld).toBe(true);
  done.resolve();
  await leading;
});

test.each([
  [
    "closes the database itself",
    "await db.get('a'); await (async () => { await 0; await db.close(); })()",
    [],
  ],
  ["closes it again when it is stopped", "begun(); await once(signal, 'abort'); await db.close()", []],
  ["is in the loop of a watch", "const watch = db.watch(); begun(); for await (const _ of watch);", []],
  ["ignores its signal", "begun(); await new Promise(() => {})", ["leader.overdue"]],
])("a program ends whose leader %s", async (_name, body, warnings) => {
  const program = new Program(
    await newFolder(),
    `const { once } = await import("node:events");
    const warnings = [];
    process.removeAllListeners("warning").on("warning", ({ code }) => warnings.push(code));
    const db = await open(folder);
    await new Promise((begun) => db.leader("billing", async ({ signal }) => { ${body} }).then(begun));
    await db.close();
    console.log(JSON.stringify(warnings));`,
  );

  expect([await program.line(), await program.exit()]).toEqual([JSON.stringify(warnings), 0]);
});

test("a pause of their own process does not make calls for free locks fail", async () => {
  keepDefaultTimes();
  const program = new Program(
    await newFolder(),
    `const db = await open(folder, { volume: { lockLeaseMs: 2000 } });
    const limit = { timeoutMs: 1000 };
    const calls = [db.tryLock("a"), db.tryLock("b", limit), db.lock("c"), db.lock("d", limit), db.lock("e", { timeoutMs: 0 }), db.leader("f", limit)];
    for (let turn = 0; turn < 100; turn += 1) await undefined;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4500);
    console.log((await Promise.all(calls)).map((lock) => lock?.name).join(""));`,
  );

  expect(await program.line()).toBe("abcdef");
});

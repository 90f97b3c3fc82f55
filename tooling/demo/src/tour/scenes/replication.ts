/*
 * After zrepl: the backup pulls from a source that it may only read. A filter selects the datasets, and a mapping gives their places.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { randomItems } from "../random-items.ts";
import type { Stage } from "../stage.ts";

const CLIENTS = `
listen: tls://127.0.0.1:0
clients:
  vault: { key-file: vault.key, side: office.hf, rights: read }
`;

const jobs = (address: string): string => `
jobs:
  pull:
    source: ${address.replace("://", "://vault@")}
    target: vault.hf
    key-file: vault.key
    snapshot: false
    filter: { "shop<": true, "shop/tmp": false }
    mapping: { "shop<": office/shop }
`;

const DATASETS = ["shop", "shop/tmp"];
const REPLICA = "office/shop";

/** Plays the scene. */
export async function replication(stage: Stage): Promise<void> {
  const [source, target] = [await stage.volume("office.hf"), await stage.volume("vault.hf")];
  const [office, vault] = await Promise.all([
    stage.member(source, { name: "office" }),
    stage.member(target, { name: "vault" }),
  ]);
  const work = async (day: string, count: number): Promise<void> => {
    for (const name of DATASETS) await office.call("put", name, randomItems("order/", count));
    await office.call("snapshot", DATASETS, day);
  };
  const pullAndCompare = async (): Promise<number> => {
    const bytes = await pull(stage, "replicated");
    assert.deepEqual(await vault.call("items", REPLICA), await office.call("items", "shop"));
    return bytes;
  };
  stage.tell("serve", `office.hf is served at ${await serve(stage)}; vault.hf pulls from there`);

  await work("monday", 200);
  const whole = await pullAndCompare();
  stage.tell("whole", `shop@monday has 200 items: ${whole} bytes are sent, and both sides are equal`);
  assert.deepEqual(await vault.call("datasets"), ["main", "office", REPLICA]);
  stage.tell("rules", `the filter has left out shop/tmp, and the mapping has put shop at ${REPLICA}`);

  await work("tuesday", 3);
  const changes = await pullAndCompare();
  assert(changes < whole / 10, `${changes} bytes were sent for 3 items`);
  stage.tell("incremental", `shop@tuesday has 3 more: ${changes} bytes are sent, and both sides are equal`);

  await vault.call("promote", REPLICA);
  await vault.call("put", REPLICA, { note: "written at the vault" });
  await vault.call("snapshot", [REPLICA], "own");
  const own = await vault.call("items", REPLICA);
  await work("wednesday", 3);
  assert.equal(await pull(stage, "diverged"), 0);
  assert.deepEqual(await vault.call("items", REPLICA), own);
  stage.tell(
    "conflict",
    'both sides write and take a snapshot: the pull fails as "diverged", and overwrites nothing',
  );

  const reset = ["replicate", "reset", `vault.hf#${REPLICA}@tuesday`];
  assert.equal(await stage.command(...reset).child.ended, 0);
  stage.tell(
    "resolve",
    `after "holdfast ${reset.join(" ")}", ${await pullAndCompare()} bytes make them equal`,
  );
}

/** Starts the source's server, writes the job, and resolves with the address. */
async function serve(stage: Stage): Promise<string> {
  await writeFile(join(stage.folder, "vault.key"), randomBytes(32).toString("hex"), { mode: 0o600 });
  await writeFile(join(stage.folder, "clients.yaml"), CLIENTS);
  const { output } = stage.command("replicate", "serve", "clients.yaml", "--log-level", "error");
  const { listening }: { listening: string } = JSON.parse(await output.firstLine());
  await writeFile(join(stage.folder, "jobs.yaml"), jobs(listening));
  return listening;
}

/** Runs the job, and resolves with the bytes that it has sent. */
async function pull(stage: Stage, expected: "replicated" | "diverged"): Promise<number> {
  const { child, output } = stage.command("replicate", "run", "--config", "jobs.yaml");
  assert.equal(await child.ended, expected === "replicated" ? 0 : 1, await output.whole);
  const { bytes, datasets }: { bytes: number; datasets: { state: string }[] } = JSON.parse(output.text);
  assert.deepEqual(
    datasets.map(({ state }) => state),
    [expected],
  );
  return bytes;
}

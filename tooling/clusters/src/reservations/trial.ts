/*
 * The fence "reservations" on a real target. The guest that serves and holds the reservation is frozen. The other one must fence it
 * without a command. The frozen one then wakes up and writes, which must change nothing.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { attachLun, ISCSI_DISK, iscsiTarget } from "@holdfast/file-systems";
import { checkVolume, makeVolume } from "holdfast";
import { storagePlace } from "../guest-hosts.ts";
import { bootTwo, memberOptions, type TrialHost } from "../guest-trial.ts";
import { Hub } from "../hub.ts";
import type { Lab } from "../lab.ts";

const WRITER_PATH = "/app/writer.mjs";

/** tgtd cannot abort commands. Its file is local, so a short wait is enough. */
const FENCE = "reservations?drain=5&grace=0";

const PUT = `HOLDFAST_FENCE=reservations holdfast put ${ISCSI_DISK} back 1`;
const DOCTOR = `holdfast doctor ${ISCSI_DISK} --hosts 1 --fence reservations`;

interface Writer {
  /** Waits for a line that fits, after the one that it has given last. */
  readonly next: (pattern: RegExp) => Promise<string>;
  readonly close: () => Promise<unknown>;
}

/** The trial. */
export async function tryReservations(lab: Lab, tell: (line: string) => void): Promise<void> {
  const lun = join(lab.directory, "lun.img");
  await makeVolume(lun, { sizeBytes: 128n << 20n });
  const [first, second] = await startHosts(lab, lun);
  const digest = (): Promise<string> => lab.run(["sha256sum", lun]);

  const sleeper = await startWriter(lab, first);
  const survivor = await startWriter(lab, second);
  tell(
    `both guests write:\n${await second.guest.shell(`sg_persist -n -k ${ISCSI_DISK}; sg_persist -n -r ${ISCSI_DISK}`)}`,
  );
  // It stands for a member that stays paused when its host wakes up.
  const paused = (await first.guest.shell(`sleep 9999 3<>${ISCSI_DISK} >/dev/null 2>&1 & echo $!`)).trim();

  first.guest.freeze();
  tell("the first guest is frozen");
  tell(await survivor.next(/quarantine [1-9]/));
  tell(await survivor.next(/member\.confirmed-dead/));
  tell(await survivor.next(/quarantine 0$/));
  await survivor.close();
  const before = await digest();

  first.guest.thaw();
  const failure = await sleeper.next(/^failed/);
  tell(`it wakes up: ${failure}`);
  assert.match(failure, /^failed ERR_HOLDFAST_DEVICE_FENCED/);
  const refusal = await first.guest.shell(`${PUT} 2>&1 || echo "exit code $?"`);
  tell(`a new process there: ${refusal}`);
  assert.match(refusal, new RegExp(`end process ${paused} .*exit code 5`, "s"));
  assert.equal(await digest(), before, "the fenced guest has changed the LUN");
  tell("the LUN is unchanged");

  await first.guest.shell(`kill ${paused}; ${PUT}`);
  tell(`without process ${paused}, the guest registers and writes again`);
  const report = await first.guest.shell(`${DOCTOR} || true`);
  tell(`the doctor there:\n${report}`);
  assert.match(report, /^ok +fence .*registered keys: 2; this boot is among them/m);
  assert.match(report, /forgets its reservation/);
  const { isSound, findings } = await checkVolume(lun);
  assert.ok(isSound, inspect(findings));
  tell("the volume is sound");
}

async function startHosts(lab: Lab, lun: string): Promise<readonly [TrialHost, TrialHost]> {
  const hub = await Hub.make(lab);
  const files = { [WRITER_PATH]: fileURLToPath(new URL("writer-process.js", import.meta.url)) };
  const place = storagePlace(lab, hub);
  const target = iscsiTarget(place, lun);
  lab.defer(() => target.kill());
  await target.start();
  return await bootTwo({ lab, hub }, { commands: ["sg_persist"], files }, (guest) => attachLun(guest, place));
}

/** Resolves after the member's first write. */
async function startWriter(lab: Lab, host: TrialHost): Promise<Writer> {
  const { guest, address } = host;
  const options = { ...memberOptions(host), fence: FENCE };
  const child = guest.run("node", [WRITER_PATH, ISCSI_DISK, JSON.stringify(options)]);
  const lines: string[] = [];
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on("line", (line) => lines.push(line));
  let isOver = false;
  const closed = once(child, "close").then(() => (isOver = true));
  let readCount = 0;
  const next = (pattern: RegExp): Promise<string> =>
    lab.until(`${address} prints ${pattern}`, () => {
      const index = lines.findIndex((line, number) => number >= readCount && pattern.test(line));
      assert.ok(index >= 0 || !isOver, `the member at ${address} has ended:\n${lines.slice(-20).join("\n")}`);
      if (index >= 0) readCount = index + 1;
      return lines[index];
    });
  await next(/^wrote/);
  return {
    next,
    close: () => {
      child.stdin.end();
      return closed;
    },
  };
}

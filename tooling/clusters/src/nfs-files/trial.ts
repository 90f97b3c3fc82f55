/*
 * What a member on NFS makes of changes to its file that its client's caches hide. It must use the space that another host has added, and
 * acknowledge no write after the file is gone.
 */
import assert from "node:assert/strict";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { mountNfs, NFS_FOLDER, nfsServer } from "@holdfast/file-systems";
import { makeVolume } from "holdfast";
import { storagePlace } from "../guest-hosts.ts";
import { bootTwo, memberOptions, type TrialHost } from "../guest-trial.ts";
import { Hub } from "../hub.ts";
import type { Lab } from "../lab.ts";

const MEMBER_PATH = "/app/member.mjs";

/** Values of 64 KiB: more than a volume holds before it grows. */
const MANY = 320;

/** Scripts that take the file `$F` away. */
const REMOVALS: Readonly<Record<string, string>> = {
  deletes: "rm $F",
  "deletes, with the file open,": "exec 3<$F; rm $F; sleep 9999 >/dev/null 2>&1 &",
  replaces: "echo >$F.new; mv $F.new $F",
  "replaces, with the file open,": "exec 3<$F; echo >$F.new; mv $F.new $F; sleep 9999 >/dev/null 2>&1 &",
  renames: "mv $F $F.old",
};

/** Sends a line to a guest's member, and resolves with its answer. */
type Ask = (line: string) => Promise<string>;

/** The trial. */
export async function tryNfsFiles(lab: Lab, tell: (line: string) => void): Promise<void> {
  const hub = await Hub.make(lab);
  const place = storagePlace(lab, hub);
  const exported = join(lab.directory, "export");
  await mkdir(exported);
  const server = nfsServer(place, exported);
  lab.defer(() => server.kill());
  await server.start();
  const files = { [MEMBER_PATH]: fileURLToPath(new URL("member-process.js", import.meta.url)) };
  const [own, other] = await bootTwo({ lab, hub }, { files }, (guest) => mountNfs(guest, place));
  const [first, second] = [startMember(lab, own), startMember(lab, other)];
  let volumesCount = 0;
  const served = async (): Promise<string> => {
    volumesCount += 1;
    await makeVolume(join(exported, `${volumesCount}.hf`), { sizeBytes: 16n << 20n });
    const url = `${NFS_FOLDER}/${volumesCount}.hf`;
    assert.equal(await first(`put ${url} 1`), "1");
    return url;
  };

  for (const [what, script] of Object.entries(REMOVALS))
    for (const { guest } of [own, other]) {
      const url = await served();
      await guest.shell(`F=${url}; ${script}`);
      const answer = await first(`put ${url} 1`);
      tell(`${guest === own.guest ? "its own" : "another"} host ${what} the volume: ${answer}`);
      assert.match(answer, /^ERR_HOLDFAST_DEVICE_REPLACED/);
    }

  const forgotten = await served();
  await other.guest.shell(`rm ${forgotten}`);
  // Ganesha serves a deleted file while it has it open.
  await server.kill();
  await server.start();
  const answer = await first(`put ${forgotten} 1`);
  tell(`the server forgets the volume: ${answer}`);
  assert.match(answer, /^ERR_HOLDFAST_DEVICE_REPLACED/);

  for (const [grower, writer] of [
    [first, second],
    [second, first],
  ] as const) {
    const url = await served();
    assert.equal(await second(`put ${url} 1`), "1");
    assert.equal(await grower(`grow ${url} 128`), "128");
    assert.equal(await writer(`put ${url} ${MANY}`), String(MANY));
    assert.equal(await grower(`count ${url}`), String(MANY + 2));
    tell(`the ${grower === first ? "server" : "other member"} grows the volume, and the other host uses it`);
  }
}

function startMember(lab: Lab, host: TrialHost): Ask {
  const child = host.guest.run("node", [MEMBER_PATH, JSON.stringify(memberOptions(host))]);
  child.stderr.pipe(process.stderr);
  // It would complain of the end of its guest.
  lab.defer(() => Promise.resolve(child.stderr.unpipe()));
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async (line) => {
    child.stdin.write(`${line}\n`);
    const answer = await answers.next();
    return answer.done === true ? "the member's process has ended" : answer.value;
  };
}

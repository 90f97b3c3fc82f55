/*
 * `holdfast rollback` and `clone`. They join as members even if another one runs, so that unfinished work ends with their process.
 * With `--connect` the remote member copies the items, and reports only the total.
 */
import type { CloneOptions, RestoreProgress } from "@holdfast/item-store/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import {
  type Caller,
  cloneSnapshot,
  isMemberAddress,
  parseVersion,
  rollBack,
  type WrittenVersion,
} from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import { MemberCaller } from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { type Transfer, transferText, withByteProgress } from "../output/byte-progress.ts";
import { print } from "../output/output.ts";
import { joinVolume, patientCaller, superForCommand, useAndLeave, withAccess } from "../reach/reach.ts";
import type { DatasetCommand } from "./dataset.ts";

/** The input of both commands. */
export interface RestoreCommand extends DatasetCommand {
  readonly snapshot: string;
  readonly isQuiet: boolean;
}

interface Copied extends Transfer {
  readonly items: number;
}

/** Gives a dataset the content of one of its snapshots, if the operator has confirmed it. */
export async function runRollback(
  command: RestoreCommand,
  { demote }: { readonly demote: boolean },
): Promise<void> {
  const { url, isJson, isConfirmed } = command;
  const moment = parseVersion(command.snapshot);
  const { dataset, name } = moment;
  if (!isConfirmed)
    throw new UsageError(
      `this would undo all writes to "${dataset}" of ${url} since the snapshot "${name}"; those that no later snapshot has are lost. Nothing was done; add --yes to roll back`,
    );
  const copied = await (isMemberAddress(url)
    ? copyAtMember(command, (access) => access.call(rollBack, { dataset, name, demote }))
    : copy(command, moment, (items, options) => items.rollback(name, { ...options, demote })));
  await print(isJson, { dataset, name, ...copied }, [
    `rolled "${dataset}" back to "${name}": ${copiedText(copied)}`,
  ]);
}

/** Copies a snapshot into a new dataset. */
export async function runClone(command: RestoreCommand, clone: string): Promise<void> {
  const moment = parseVersion(command.snapshot);
  const { dataset, name } = moment;
  const copied = await (isMemberAddress(command.url)
    ? copyAtMember(command, (access) => access.call(cloneSnapshot, { dataset, name, newName: clone }))
    : copy(command, moment, (items, options) => items.clone(name, clone, options)));
  await print(command.isJson, { dataset, name, clone, ...copied }, [
    `cloned "${command.snapshot}" to "${clone}": ${copiedText(copied)}`,
  ]);
}

function copy(
  command: RestoreCommand,
  { dataset }: WrittenVersion,
  work: (items: Dataset, options: CloneOptions) => Promise<unknown>,
): Promise<Copied> {
  const { url, reach, snapshot } = command;
  return withEnding(async (ending) => {
    const found = await superForCommand(url, reach);
    const volume = await joinVolume(url, found, { ...reach, purpose: "any" }, ending);
    const access = patientCaller(new MemberCaller(volume), { ...reach, url }, ending);
    let items = 0;
    const [, transfer] = await useAndLeave(access, reach.isJson, () =>
      withByteProgress(snapshot, command, (report) =>
        access.whileServed(async (signal) =>
          work(await volume.dataset(dataset, { signal }), {
            signal,
            onProgress({ itemCount, sizeBytes }) {
              items = itemCount;
              report({ doneBytes: sizeBytes, totalBytes: undefined });
            },
          }),
        ),
      ),
    );
    return { items, ...transfer };
  });
}

function copyAtMember(
  { url, reach, snapshot, isJson }: RestoreCommand,
  ask: (access: Pick<Caller, "call">) => Promise<RestoreProgress>,
): Promise<Copied> {
  return withAccess(url, reach, async (access) => {
    const [items, transfer] = await withByteProgress(snapshot, { isQuiet: true, isJson }, async (report) => {
      const { itemCount, sizeBytes } = await ask(access);
      report({ doneBytes: sizeBytes, totalBytes: undefined });
      return itemCount;
    });
    return { items, ...transfer };
  });
}

function copiedText(copied: Copied): string {
  return `${copied.items} ${copied.items === 1 ? "item" : "items"}, ${transferText(copied)}`;
}

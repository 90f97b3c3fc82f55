/* Keeps commands from storing a value or an index that a running process of an earlier release cannot read. */
import { unlessError } from "@holdfast/environment/internal";
import { olderProcessesIn } from "@holdfast/member/internal";
import { readFormat } from "@holdfast/remote";
import { checkFormat, copyOf, type FormatState, lostByJson, problemOfItem } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";

/** Checks values against the format of a volume. @throws `UpgradePendingError` */
export type FormatCheck = (value: unknown, where?: string) => void;

/** Asks for the format of the volume. */
export async function formatCheckOf(access: CommandAccess): Promise<FormatCheck> {
  const format = await formatOf(access);
  return (value, where) => {
    const what =
      format.olderProcesses === undefined ? undefined : copyOf(value, { isPassing: true }).ofNewFormat;
    checkFormat(format, what && where ? `${where}: ${what}` : what);
  };
}

/**
 * Refuses included fields before the volume has their format. A program goes on without them, and declares them again at its next start. A
 * command would lose them.
 *
 * @throws `UpgradePendingError`
 */
export async function checkIncluded(
  access: CommandAccess,
  indexes: readonly { readonly name: string; readonly include?: readonly string[] }[],
): Promise<void> {
  const index = indexes.find(({ include }) => include !== undefined);
  if (index !== undefined)
    checkFormat(await formatOf(access), `the index "${index.name}" has included fields`);
}

/**
 * Resolves with a check of the items of a queue, if a worker of 0.7 may read them. It would take a map for a list of pairs
 * (docs/internals/formats/queues.md#values-of-programs). The check throws `UpgradePendingError`.
 */
export async function jobCheckOf(
  access: CommandAccess,
  dataset: string,
): Promise<((item: { readonly key: Buffer; readonly value: Buffer }, where: string) => void) | undefined> {
  const format = dataset.startsWith("queues/") ? await formatOf(access) : undefined;
  if (format?.olderProcesses === undefined) return undefined;
  return ({ key, value }, where) => {
    const [name, whole] = [key.toString(), value.toString()];
    if (!isJson(whole)) return;
    const texts = [whole];
    // Data and results are items of their own. Tickets, schedules and events have such values as strings.
    if (!/^q\/(data|again\/data|value)\//.test(name))
      JSON.parse(whole, (_field, part: unknown) => {
        if (typeof part === "string" && isJson(part)) texts.push(part);
      });
    const takesGaps = !/^q\/(data|again\/data|schedule)\//.test(name);
    for (const text of texts) {
      const lost = lostByJson(text, { takesGaps });
      checkFormat(format, lost && `${where}: a value of a job has ${lost}`);
    }
  };
}

async function formatOf(access: CommandAccess): Promise<FormatState> {
  // A member of release 0.7 denies the call, because it does not know it.
  const report = await unlessError(access.call(readFormat, {}), "ERR_HOLDFAST_CLIENT_DENIED");
  return { olderProcesses: olderProcessesIn(report ?? {}) };
}

function isJson(text: string): boolean {
  return problemOfItem("json", { key: new Uint8Array(), value: Buffer.from(text) }) === undefined;
}

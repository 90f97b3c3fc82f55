/* `holdfast promote`. */
import { type DatasetState, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import type { DatasetInfo } from "@holdfast/item-store";
import { type Caller, describeDatasets, listSnapshots, promote } from "@holdfast/remote";
import { findFlaw, ReplicationError } from "@holdfast/replication/internal";
import { forEachOf } from "../options/find-moments.ts";
import { print, printWarning } from "../output/output.ts";
import { withAccess } from "../reach/reach.ts";
import type { DatasetCommand } from "./dataset.ts";

/** Makes replicas and placeholders writable, if they are one moment: one, a subtree, or all of the volume. */
export function runPromote(
  { url, isJson, reach, recursive }: DatasetCommand,
  { name, isForced }: { readonly name: string | undefined; readonly isForced: boolean },
): Promise<void> {
  return withAccess(url, reach, async (access) => {
    const { infos } = await access.call(describeDatasets, { name, recursive });
    const replicas = infos.filter((info) => info.isReceiving || info.isPlaceholder);
    const flaw = findFlaw(await forEachOf(replicas, (info) => stateOf(access, info)), url);
    if (flaw !== undefined) {
      const finding = `${url} is incomplete, or not of one moment: ${flaw.finding}`;
      const words = [pathOperand(url), ...(name === undefined ? [] : [name]), ...(recursive ? ["-r"] : [])];
      const force = `To promote it as it is: \`${suggestedCommand(["holdfast", "promote", ...words, "--force"])}\``;
      if (!isForced)
        throw new ReplicationError(
          "ERR_HOLDFAST_REPLICATION_MIXED",
          [finding, ...flaw.remedies, force].join(". "),
        );
      printWarning(isJson, finding);
    }
    const datasets = replicas.map((info) => info.name);
    // If this command is killed, a program's first write to `main` asks for it again.
    for (const turn of [
      datasets.filter((each) => each !== "main"),
      datasets.filter((each) => each === "main"),
    ])
      await forEachOf(turn, (dataset) => access.call(promote, { name: dataset }));
    const lines = replicas.map(({ name: dataset, isReadOnly }) => {
      const command = suggestedCommand([
        "holdfast",
        "dataset",
        "set",
        pathOperand(url),
        dataset,
        "--no-read-only",
      ]);
      return `promoted dataset "${dataset}"${isReadOnly ? `; it stays read-only until \`${command}\`` : ""}`;
    });
    await print(isJson, { datasets }, lines.length === 0 ? ["no replica to promote"] : lines);
  });
}

async function stateOf(access: Pick<Caller, "call">, info: DatasetInfo): Promise<DatasetState> {
  const { found } = await access.call(listSnapshots, { dataset: info.name });
  return {
    path: info.name,
    isPlaceholder: info.isPlaceholder,
    isReplica: info.isReceiving,
    settings: info,
    versions: found
      .filter(({ isEphemeral }) => isEphemeral !== true)
      .map(({ name, guid, creation, createdMs }) => ({
        kind: "snapshot",
        name,
        guid,
        createdMs,
        order: BigInt(creation),
      })),
  };
}

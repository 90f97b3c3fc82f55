/* The calls on a dataset that go to the directory of its volume: its properties and its ids. The arguments are checked already. */
import { checkLive } from "@holdfast/environment/internal";
import { DatasetDestroyedError } from "../errors/dataset-errors.ts";
import { namesMark } from "../keys/collection-mark.ts";
import type { DatasetDirectory } from "../ports/directory.ts";
import type { AllocateIdsOptions, DatasetInfo, DatasetProperties } from "../types/datasets.ts";
import { propertiesOf } from "./dataset-arguments.ts";
import type { DatasetPort } from "./dataset-port.ts";
import { checkMarkKept } from "./kept-mark.ts";

type Signal = AbortSignal | undefined;

/** See `Dataset.info`. */
export async function readInfo(port: DatasetPort, signal: Signal): Promise<DatasetInfo> {
  const info = await directoryOf(port, signal).find(port.id, signal);
  if (info === undefined) throw new DatasetDestroyedError(port.name);
  return info;
}

/** See `Dataset.setProperties`. */
export async function setProperties(
  port: DatasetPort,
  properties: DatasetProperties,
  signal: Signal,
): Promise<void> {
  const [directory, { id, name }, { user }] = [directoryOf(port, signal), port, properties];
  if (user !== undefined && namesMark(user)) checkMarkKept(await readInfo(port, signal), user);
  await directory.editor().setProperties({ id, name }, properties, signal);
}

/** Atomically sets those user properties that the dataset lacks, and describes the result. It checks them itself. */
export async function addProperties(
  port: DatasetPort,
  user: NonNullable<DatasetProperties["user"]>,
  signal: Signal,
): Promise<DatasetInfo> {
  const [own, { id, name }] = [propertiesOf("properties", { user }), port];
  await directoryOf(port, signal).editor().setProperties({ id, name, keepsPresent: true }, own, signal);
  return await readInfo(port, signal);
}

/** See `Dataset.promote`. */
export async function promote(port: DatasetPort, signal: Signal): Promise<void> {
  await directoryOf(port, signal).editor().promote({ id: port.id, name: port.name }, signal);
}

/** See `Dataset.allocateIds`. Without `pooled`, the count has no limit: an import must catch up with ids that have jumped after a restore. */
export async function allocateIds(
  port: DatasetPort,
  count: number,
  { pooled = false, signal }: AllocateIdsOptions,
): Promise<bigint> {
  const { id, name, live, life } = port;
  const editor = directoryOf(port, signal).editor();
  if (!pooled || live === undefined) return await editor.allocateIds({ id, name }, count, signal);
  await life?.confirm(signal);
  return await live.idPools.take(id, { count, signal, draw: editor.allocateIds.bind(editor, { id, name }) });
}

function directoryOf({ store: { directory } }: DatasetPort, signal: Signal): DatasetDirectory {
  checkLive(signal, "the call on the dataset");
  if (directory === undefined) throw new TypeError("this call needs a dataset of a volume");
  return directory;
}

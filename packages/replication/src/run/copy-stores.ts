/* Gives the target the source's stores and caches with their settings, empty ones included. */
import { type StoreDescription, suggestedCommand } from "@holdfast/environment";
import { messageOf } from "@holdfast/environment/stable";
import { ask, type CopyContext } from "./copy-context.ts";
import { isPassing } from "./retries.ts";
import { namesText, type Omission } from "./volume-findings.ts";
import type { VolumeCopy } from "./volume-survey.ts";

/** Resolves with the stores whose objects are not to be sent, and why. */
export async function copyStores(
  context: CopyContext,
  copy: VolumeCopy,
): Promise<ReadonlyMap<string, Omission>> {
  const { findings, options } = context;
  const { source, target } = context.volumes;
  const withheld = new Map<string, Omission>();
  const skipped = options.skippedStores.filter((name) => source.stores.has(name));
  for (const store of source.stores.values()) {
    if (skipped.includes(store.name)) continue;
    const reason = await copyStore(context, copy, store);
    if (reason !== undefined) withheld.set(store.name, { weight: "lacks", reason });
  }
  if (skipped.length > 0)
    findings.notes.push(
      `the stores ${namesText(skipped)} are skipped, except for the objects that items name`,
    );
  const unknown = options.skippedStores.filter((name) => !source.stores.has(name));
  if (unknown.length > 0) findings.warnings.push(`${source.url} has no store ${namesText(unknown)} to skip`);
  const surplus = [...target.stores.keys()].filter((name) => !source.stores.has(name));
  if (copy.isWholeTarget && !source.isConfined && surplus.length > 0)
    findings.notes.push(`${target.url} keeps stores that its source lacks: ${namesText(surplus)}`);
  return withheld;
}

/** Resolves with the reason if the target has no such store afterwards. */
async function copyStore(
  context: CopyContext,
  copy: VolumeCopy,
  store: StoreDescription,
): Promise<string | undefined> {
  const { findings, options } = context;
  const { url, stores, isConfined } = context.volumes.target;
  const name = `the ${isCache(store) ? "cache" : "store"} ${JSON.stringify(store.name)}`;
  let found = stores.get(store.name);
  try {
    if (found === undefined || (copy.isWholeTarget && !isSame(store, found)))
      found = await ask(context, `the settings of ${name}`, (end) => copy.target.putStore(store, end));
  } catch (error) {
    if (isPassing(error) || options.signal.aborted) throw error;
    const remedy = `To do without it, add \`${suggestedCommand(["--skip-store", store.name])}\`.`;
    findings.lacks.push(`${url} lacks ${name}: ${messageOf(error).replace(/\.$/, "")}. ${remedy}`);
    return "it lacks that store";
  }
  if (found !== undefined && isCache(found) !== isCache(store)) {
    const command = suggestedCommand(["holdfast", "object", "destroy", "--yes", "--", url, store.name]);
    findings.lacks.push(
      `${url} lacks ${name}, because it has a ${isCache(found) ? "cache" : "store"} of that name. To keep that one, add \`${suggestedCommand(["--skip-store", store.name])}\`. To delete it with its objects: \`${command}\`.`,
    );
    return "that store is a cache there";
  }
  if (found === undefined || !isSame(store, found)) {
    const why = isConfined
      ? "a confined client cannot set them"
      : "others may use that store, so its settings stay";
    findings.warnings.push(`${url} lacks the settings of ${name} (${settingsText(store)}): ${why}`);
  }
  return undefined;
}

function isCache({ note }: StoreDescription): boolean {
  return note !== undefined;
}

function isSame(a: StoreDescription, b: StoreDescription): boolean {
  return a.limitBytes === b.limitBytes && a.origin === b.origin && a.note?.join() === b.note?.join();
}

function settingsText({ limitBytes, origin }: StoreDescription): string {
  const limit = limitBytes === undefined ? "no limit" : `a limit of ${limitBytes} bytes`;
  return origin === undefined ? limit : `the origin ${origin}, ${limit}`;
}

/* A build as that of a later release could be: another version, a higher format, and a further optional field in three messages. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { installLibraries, writePackageCode } from "@holdfast/dev";
import { newFolder } from "@holdfast/workplace";
import { expect } from "vitest";

export const LATER_RELEASE = "99.0.0";

/** It always has a value, which the present release must skip. */
const FIELD = "later: { ...optional(uint), pack: () => 7 },";

const CHANGES: readonly (readonly [RegExp, string])[] = [
  [/(?<=export const RELEASE = )"[^"]+"/, `"${LATER_RELEASE}"`],
  [/(?<=export const FORMAT_VERSION = )\d+/, "$& + 1"],
  ...["StatusReply", "JoinRequest", "OperateRequest"].map(
    (name) => [new RegExp(String.raw`openMessage\("${name}", \{[^]+?\n(?=\}\))`), `$&${FIELD}`] as const,
  ),
];

/** Resolves with the URL of its module. */
export async function makeLaterBuild(): Promise<string> {
  const folder = await newFolder();
  const unmade = new Set(CHANGES);
  const transform = (code: string): string => {
    const changes = CHANGES.filter(([pattern]) => pattern.test(code));
    for (const change of changes) unmade.delete(change);
    return changes.reduce((changed, [pattern, replacement]) => changed.replace(pattern, replacement), code);
  };
  await writePackageCode(folder, {}, [{ name: "later", transform }]);
  installLibraries(folder);
  expect([...unmade]).toEqual([]);
  return pathToFileURL(join(folder, "module/index.js")).href;
}

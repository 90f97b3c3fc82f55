/* Builds as those of later releases could be. They are bundled, because loading the modules one by one takes each process seconds. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { installLibraries, writePackageCode } from "@holdfast/dev";
import { expect } from "vitest";

export const LATER_RELEASE = "99.0.0";

type Change = readonly [pattern: RegExp, replacement: string];

export interface LaterBuild {
  /** URL of the library. */
  readonly module: string;
  /** Path of the command. */
  readonly command: string;
}

/** It always has a value, which the present release must skip. */
const FIELD = "later: { ...optional(uint), pack: () => 7 },";

const ALWAYS: readonly Change[] = [
  [/(?<=export const RELEASE = )"[^"]+"/, `"${LATER_RELEASE}"`],
  [/(?<=export const FORMAT_VERSION = )\d+/, "$& + 1"],
  [/(?<=export const VALUES_FORMAT = )\d+/, "$& + 1"],
];

/** A release that can share a volume with this one: it has a further optional field in three messages. */
export const FURTHER_FIELDS: readonly Change[] = ["StatusReply", "JoinRequest", "OperateRequest"].map(
  (name) => [new RegExp(String.raw`openMessage\("${name}", \{[^]+?\n(?=\}\))`), `$&${FIELD}`],
);

/** A release that cannot: it speaks another protocol, and shares no volume of this format. */
export const OTHER_PROTOCOL: readonly Change[] = [
  [/(?<=`members \$\{)PROTOCOL_VERSION/, "$& + 1"],
  [/(?<=const SHARED_FORMAT_VERSION_MIN = )\d+/, "FORMAT_VERSION"],
];

/** Writes a build with another version, a higher format and `further` changes into `folder`. */
export async function makeLaterBuild(folder: string, further: readonly Change[]): Promise<LaterBuild> {
  const all = [...ALWAYS, ...further];
  const unmade = new Set(all);
  const transform = (code: string): string => {
    const changes = all.filter(([pattern]) => pattern.test(code));
    for (const change of changes) unmade.delete(change);
    return changes.reduce((changed, [pattern, replacement]) => changed.replace(pattern, replacement), code);
  };
  const command = await writePackageCode(folder, {}, [{ name: "later", transform }]);
  installLibraries(folder);
  expect([...unmade]).toEqual([]);
  return { module: pathToFileURL(join(folder, "module/index.js")).href, command };
}

/*
 * The packages as they are published: every example of their READMEs has its types, and runs as it is printed.
 */
import { execFile } from "node:child_process";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { type Example, startExample } from "./example.ts";
import { type PackageName, STANDALONE_PACKAGES, Stranger, TYPED_PACKAGES } from "./stranger.ts";

let stranger: Stranger;
const children: Example[] = [];

beforeAll(() => {
  stranger = new Stranger();
  vi.stubEnv("SESSION_KEY", "any sixteen bytes or more");
  for (const name of ["net-reliable", "quorum"] as const)
    for (const { file, code } of programsOf(name)) stranger.write(file, code);
});

afterAll(() => void vi.unstubAllEnvs());

afterEach(async () => {
  await Promise.all(children.splice(0).map((child) => child.stop("SIGKILL")));
});

afterAll(() => stranger.remove());

/** What the surroundings of a fragment have declared. */
const SURROUNDINGS: Partial<Record<PackageName, string>> = {
  "platform-node": "declare const secretOfBothSides: Uint8Array;",
  quorum: [
    'import { nodeRandom as random } from "@holdfast/platform-node";',
    'import type { ElectionEffect, ElectionEvent, QuorumRegion } from "@holdfast/quorum";',
    "declare const region: QuorumRegion, firstState: Uint8Array, rid: bigint;",
    "declare function write(address: bigint, block: Uint8Array): Promise<void>;",
    "declare function perform(effect: ElectionEffect): Promise<ElectionEvent>;",
  ].join("\n"),
};

/** The handlers' types, which a README names for those who write TypeScript. */
const HANDLERS: readonly (readonly [string, string])[] = [
  ["const handle =", 'const handle: import("@holdfast/net-reliable").RequestHandler ='],
  ["const handleStream =", 'const handleStream: import("@holdfast/net-reliable").StreamHandler ='],
];

function fencesOf(name: PackageName, language: string): readonly string[] {
  const fences = stranger.readme(name).matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, "gms"));
  return [...fences].map(([, code = ""]) => code);
}

/** The programs that a README shows with their names. */
function programsOf(name: PackageName): readonly { readonly file: string; readonly code: string }[] {
  return fencesOf(name, "js").map((code) => ({
    file: /^\/\/ (\S+)\n/.exec(code)?.[1] ?? "unnamed.mjs",
    code,
  }));
}

function typedFiles(): readonly string[] {
  return TYPED_PACKAGES.flatMap((name) => [
    ...fencesOf(name, "ts").map((code, index) =>
      stranger.write(`${name}-${index}.ts`, `${SURROUNDINGS[name] ?? ""}\n${code}\nexport {};\n`),
    ),
    ...programsOf(name).map(({ file, code }) =>
      stranger.write(
        file.replace(/\.mjs$/, ".ts"),
        HANDLERS.reduce((text, [from, to]) => text.replace(from, to), code),
      ),
    ),
  ]);
}

function start(program: string, ...args: readonly string[]): Example {
  const child = startExample(join(stranger.folder, program), args);
  children.push(child);
  return child;
}

test.each(["nodenext", "bundler"] as const)(
  "all examples of the READMEs, and the types of the packages, satisfy TypeScript that resolves as %s",
  (moduleResolution) => {
    const files = typedFiles();

    expect(files.length).toBeGreaterThanOrEqual(11);
    expect(stranger.complaints(files, moduleResolution)).toBe("");
  },
);

describe("the first program of a README runs in an empty project, prints what the README says, and ends", () => {
  test.concurrent.for(STANDALONE_PACKAGES)("that of %s", async (name, { signal }) => {
    const [install, program, output] = stranger.readme(name).matchAll(/^```(\w+)\n(.*?)^```$/gms);
    expect([install?.[1], program?.[1], output?.[1]]).toEqual(["sh", "js", "text"]);
    const packages = /^npm install (.+)\n$/.exec(install?.[2] ?? "")?.[1]?.split(" ") ?? [];
    expect(packages).toContain(`@holdfast/${name}`);
    const cwd = stranger.projectWith(packages);
    writeFileSync(join(cwd, "first.mjs"), program?.[2] ?? "");

    const env = { ...process.env, FORCE_COLOR: "0" };
    const { stdout } = await promisify(execFile)(process.execPath, ["first.mjs"], { cwd, env, signal });

    expect(stdout).toBe(output?.[2]);
    expect(readdirSync(cwd).sort()).toEqual(["first.mjs", "node_modules"]);
  });
});

describe("when each package has its own copies of environment and wire-format", () => {
  let cwd = "";
  beforeAll(() => void (cwd = stranger.projectWithCopies()));

  async function outputOf(file: string, code: string): Promise<string> {
    writeFileSync(join(cwd, file), code);
    const env = { ...process.env, FORCE_COLOR: "0" };
    return (await promisify(execFile)(process.execPath, [file], { cwd, env })).stdout;
  }

  test.for(STANDALONE_PACKAGES)("the first program of %s prints the same", async (name) => {
    const [, program, output] = stranger.readme(name).matchAll(/^```(\w+)\n(.*?)^```$/gms);

    expect(await outputOf(`${name}.mjs`, program?.[2] ?? "")).toBe(output?.[2]);
  });

  test("an error of a device is still an instance of its classes, and of no others", async () => {
    const output = await outputOf(
      "errors.mjs",
      `import { openBlockDevice } from "@holdfast/block-device";
      import { CancelledError, DeviceError, HoldfastError } from "@holdfast/environment";
      const error = await openBlockDevice("missing").catch((error) => error);
      console.log(error.constructor === DeviceError, ...[DeviceError, HoldfastError, CancelledError].map((kind) => error instanceof kind));`,
    );

    expect(output).toBe("false true true false\n");
  });
});

describe("the programs of the READMEs run from what is published", () => {
  test("those of net-reliable: requests, and a stream", async () => {
    const address = `unix:${stranger.folder}/socket`;
    const server = start("sessions-server.mjs", address);
    const client = start("sessions-client.mjs", address);
    client.process.stdin?.end("one\ntwo\n");

    expect(await client.ended).toBe(0);
    expect(await client.output.whole).toBe(
      ["one", "two"].map((word) => `process ${server.process.pid} heard ${word}\n`).join(""),
    );

    const streams = `unix:${stranger.folder}/streams`;
    start("streams-server.mjs", streams);
    const reader = start("streams-client.mjs", streams, join(stranger.folder, "package.json"));
    expect(await reader.ended).toBe(0);
    expect(await reader.output.whole).toBe('{ "type": "module" }');
  });

  test("that of quorum: a leader, and its successor", async () => {
    const path = join(stranger.folder, "election");
    writeFileSync(path, new Uint8Array(4 * 1024 * 1024));
    const first = start("leader.mjs", path, "new");
    await first.output.until(/leading with token 2/);
    const second = start("leader.mjs", path);

    first.signal("SIGKILL");

    expect((await second.output.until(/leading with token (\d+)/))[1]).toBe("3");
  });

  test("the first of block-device: a file that is made, written and read", async () => {
    const [code = ""] = fencesOf("block-device", "ts");
    const path = join(stranger.folder, "volume");
    const own = code.replaceAll("/srv/volume", path).replace("1024n ** 3n", "1024n ** 2n");
    stranger.write("device.mjs", `${own}\nconsole.log(block.length, device.sizeBytes);\n`);

    const program = start("device.mjs");

    expect(await program.ended).toBe(0);
    expect(await program.output.whole).toBe("4096 1048576n\n");
    rmSync(path);
  });
});

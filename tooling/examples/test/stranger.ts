/*
 * A folder as a stranger has it who installed the packages: what is published of them, and nothing of this repository.
 */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
/** The packages whose READMEs have only examples that TypeScript accepts. */
export const TYPED_PACKAGES = [
  "environment",
  "wire-format",
  "platform-node",
  "block-device",
  "net-reliable",
  "quorum",
] as const;

/** The packages whose READMEs promise that they are of use alone. */
export const STANDALONE_PACKAGES = [
  "wire-format",
  "net-reliable",
  "quorum",
  "lock-client",
  "lock-server",
  "alloc-extent",
  "compaction",
  "replication",
] as const;

/** All of these, and their dependencies. */
const PACKAGES = [
  ...new Set([
    ...TYPED_PACKAGES,
    ...STANDALONE_PACKAGES,
    "btree",
    "host",
    "lock-protocol",
    "segment",
  ] as const),
];

/** A package as it would be published. */
export type PackageName = (typeof PACKAGES)[number];

/**
 * Packs the packages and installs them beside TypeScript. `INSTALLED_PACKAGES` names
 * a `node_modules` where a package manager has done that.
 */
export class Stranger {
  readonly folder: string = mkdtempSync(join(tmpdir(), "holdfast-stranger-"));
  /** Outside `folder`, because Node.js also looks for packages in the parents of a project. */
  readonly #projects: string = mkdtempSync(join(tmpdir(), "holdfast-projects-"));

  constructor() {
    writeFileSync(join(this.folder, "package.json"), '{ "type": "module" }');
    const installed = process.env["INSTALLED_PACKAGES"];
    if (installed === undefined) this.#install();
    else symlinkSync(installed, join(this.folder, "node_modules"));
  }

  #install(): void {
    const modules = join(this.folder, "node_modules");
    const filter = `./packages/{${PACKAGES.join(",")}}`;
    this.#run(
      join(ROOT, "node_modules/.bin/pnpm"),
      ["--filter", filter, "-r", "pack", "--pack-destination", this.folder],
      ROOT,
    );
    const packed = readdirSync(this.folder);
    for (const name of PACKAGES) {
      const into = join(modules, "@holdfast", name);
      const file = packed.find((one) => new RegExp(`^holdfast-${name}-\\d.*\\.tgz$`).test(one));
      mkdirSync(into, { recursive: true });
      this.#run(
        "tar",
        ["-xzf", file ?? `${name} was not packed`, "--strip-components=1", "-C", into],
        this.folder,
      );
    }
    mkdirSync(join(modules, "@types"));
    link("node_modules/@types/node", join(modules, "@types/node"));
  }

  /** Its README, as it is installed. */
  readme(name: PackageName): string {
    return readFileSync(join(this.folder, "node_modules/@holdfast", name, "README.md"), "utf8");
  }

  /** Makes an empty project whose programs can import only the named packages, and returns its folder. */
  projectWith(packages: readonly string[]): string {
    const project = mkdtempSync(join(this.#projects, "project-"));
    mkdirSync(join(project, "node_modules/@holdfast"), { recursive: true });
    for (const name of packages)
      symlinkSync(realpathSync(join(this.folder, "node_modules", name)), join(project, "node_modules", name));
    return project;
  }

  /** Like {@link projectWith}, after updates that have left each package with its own copies of `environment` and `wire-format`. */
  projectWithCopies(): string {
    const project = mkdtempSync(join(this.#projects, "copies-"));
    const [from, to] = [join(this.folder, "node_modules"), join(project, "node_modules")];
    const copy = (name: string, modules: string): void =>
      cpSync(join(from, name), join(modules, name), {
        recursive: true,
        dereference: true,
        filter: (path) => !/\.(map|ts|md)$/.test(path),
      });
    for (const name of PACKAGES) {
      copy(`@holdfast/${name}`, to);
      for (const base of ["environment", "wire-format"].filter((other) => other !== name))
        copy(`@holdfast/${base}`, join(to, "@holdfast", name, "node_modules"));
    }
    return project;
  }

  write(file: string, text: string): string {
    const path = join(this.folder, file);
    writeFileSync(path, text);
    return path;
  }

  /** What TypeScript says of the files, "" for nothing: as strict as it can be, and the packages' own types checked too. */
  complaints(files: readonly string[], moduleResolution: "nodenext" | "bundler"): string {
    const module = moduleResolution === "bundler" ? "esnext" : "nodenext";
    const options = [
      "--strict",
      "--noEmit",
      "--target",
      "es2025",
      "--types",
      "node",
      "--skipLibCheck",
      "false",
      // TypeScript's own declarations would take most of the time.
      "--skipDefaultLibCheck",
    ];
    try {
      const args = [...options, "--module", module, "--moduleResolution", moduleResolution, ...files];
      return this.#run(join(ROOT, "node_modules/.bin/tsc"), args, this.folder);
    } catch (error) {
      return error instanceof Error && "stdout" in error ? String(error.stdout) : String(error);
    }
  }

  remove(): void {
    for (const folder of [this.#projects, this.folder]) rmSync(folder, { recursive: true });
  }

  #run(program: string, args: readonly string[], cwd: string): string {
    return execFileSync(program, args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
  }
}

function link(from: string, to: string): void {
  symlinkSync(realpathSync(join(ROOT, from)), to);
}

/*
 * A maintainer with a built clone of the repository, who can publish only to one registry on loopback.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { NewMachine } from "../new-machine.ts";
import { installedFolders, ROOT } from "../workspace.ts";

/** Releases a copy of the files as they are here, committed or not. */
export class Maintainer {
  /** Its project is the clone. */
  readonly machine: NewMachine;
  readonly #registry: string;

  constructor(registry: string) {
    this.#registry = registry;
    this.machine = new NewMachine([], registry);
  }

  /** Makes the clone, and the remote repository that it pushes to. */
  async clone(): Promise<void> {
    await this.#copyWorkspace();
    await this.#shell(`
      git config --global user.name holdfast
      git config --global user.email holdfast@localhost
      git config --global core.compression 0
      git config --global pack.window 0
      git init --quiet --bare ../origin.git
      git init --quiet --initial-branch=main
      git remote add origin ../origin.git
      git add --all
      git commit --quiet --message="The files as they are"
      git push --quiet --set-upstream origin main`);
    await this.#checkRegistry();
  }

  /** Commits a changeset that asks for a patch of one package. */
  async patch(name: string, summary: string): Promise<void> {
    this.machine.write(".changeset/trial.md", `---\n"${name}": patch\n---\n\n${summary}\n`);
    await this.#shell(`git add --all && git commit --quiet --message="A change"`);
  }

  /** Types the commands of CONTRIBUTING.md. */
  async release(): Promise<void> {
    const [, commands] =
      /^## Releasing$.*?^```sh\n(.*?)^```$/ms.exec(this.machine.read("CONTRIBUTING.md")) ?? [];
    if (commands === undefined) throw new Error('CONTRIBUTING.md has no commands under "Releasing"');
    await this.#shell(commands);
  }

  /** Copies the sources with their builds, so that the compiler only redoes what a release changes. Other people's packages are linked. */
  async #copyWorkspace(): Promise<void> {
    // Otherwise the copy's bootstrap would install through the links, into the original.
    execFileSync(process.execPath, [join(ROOT, "tooling/dev/bootstrap.mjs")]);
    const listing = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    const files = execFileSync("git", listing, { cwd: ROOT, encoding: "utf8" }).split("\0").slice(0, -1);
    const built = [...installedFolders().values()].filter(
      (folder) => !folder.startsWith("tooling/") || folder === "tooling/dev",
    );
    // The links in a package's `node_modules` are relative, so those to its siblings stay within the copy.
    const made = built.flatMap((folder) => [join(folder, "dist"), join(folder, "node_modules")]);
    this.machine.write(
      "../paths",
      [...files, ...made].filter((path) => existsSync(join(ROOT, path))).join("\0"),
    );
    const [archive, paths] = [
      join(this.machine.project, "../copy.tar"),
      join(this.machine.project, "../paths"),
    ];
    await this.machine.run(
      "tar",
      "-cf",
      archive,
      "--exclude=node_modules/.*",
      "-C",
      ROOT,
      "--null",
      "-T",
      paths,
    );
    await this.machine.run("tar", "-xf", archive);
    mkdirSync(join(this.machine.project, "node_modules"));
    for (const name of readdirSync(join(ROOT, "node_modules")))
      symlinkSync(join(ROOT, "node_modules", name), join(this.machine.project, "node_modules", name));
  }

  /** Settings in the repository take precedence over those of the machine, so none may name a registry. */
  async #checkRegistry(): Promise<void> {
    const manifests = [...installedFolders().values(), "."].map((folder) => join(folder, "package.json"));
    for (const file of [".npmrc", "pnpm-workspace.yaml", ...manifests])
      if (/(?:^|[\s":])registr(?:y|ies)"?\s*[:=]/m.test(this.machine.read(file)))
        throw new Error(`${file} names a registry, and the trial publishes only to its own`);
    const answer = await this.machine.run("npm", "config", "get", "registry", "@holdfast:registry");
    if (answer !== `registry=${this.#registry}\n@holdfast:registry=${this.#registry}\n`)
      throw new Error(`npm would publish elsewhere than to ${this.#registry}:\n${answer}`);
  }

  async #shell(commands: string): Promise<void> {
    // A release starts npm and pnpm 150 times, so Node.js keeps their compiled code.
    const cache = join(this.machine.project, "../compiled");
    await this.machine.run("env", `NODE_COMPILE_CACHE=${cache}`, "sh", "-ec", commands);
  }
}

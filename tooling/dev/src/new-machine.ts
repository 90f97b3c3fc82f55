/*
 * A machine on which nobody has installed anything: Node.js, npm, git, an empty home and an empty cache.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

const WAY_TO_PACKAGES = /^(?:npm_config_registry|node_extra_ca_certs|(?:https?|no)_proxy)$/i;

/** A command ended with a status that was not expected; the message has all it printed. */
export class CommandError extends Error {}

/** One user with one project, both new. */
export class NewMachine {
  /** The user's project: an empty folder. */
  readonly project: string;
  readonly #folder: string = mkdtempSync(join(tmpdir(), "holdfast-install-"));
  readonly #environment: NodeJS.ProcessEnv;

  /**
   * @param tools - Folders with further programs that the machine has.
   * @param registry - The URL of a registry on loopback, which is then the only one that the machine's npm can reach.
   */
  constructor(tools: readonly string[] = [], registry?: string) {
    this.project = join(this.#folder, "project");
    const home = join(this.#folder, "home");
    mkdirSync(this.project);
    mkdirSync(home);
    // Neither the caller's settings nor the tools of this repository, but the way to the packages.
    const inherited = Object.entries(process.env).filter(([name]) =>
      WAY_TO_PACKAGES.test(name)
        ? registry === undefined
        : !/^(?:npm_|pnpm_|xdg_|node_|init_cwd$)/i.test(name),
    );
    const path = (process.env["PATH"] ?? "").split(delimiter).filter((one) => !one.includes("node_modules"));
    this.#environment = {
      ...Object.fromEntries(inherited),
      PATH: [...tools, ...path].join(delimiter),
      HOME: home,
      npm_config_update_notifier: "false",
      npm_config_audit: "false",
      ...(registry === undefined ? {} : confineTo(registry, home)),
    };
  }

  /** Runs a command in the project and resolves with its standard output. @throws {@link CommandError} */
  async run(command: string, ...args: readonly string[]): Promise<string> {
    const child = spawn(command, args, {
      cwd: this.project,
      env: this.#environment,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    let all = "";
    child.stdout.on("data", (bytes: Buffer) => {
      output += bytes.toString();
      all += bytes.toString();
    });
    child.stderr.on("data", (bytes: Buffer) => (all += bytes.toString()));
    const status = await new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code, signal) => resolve(code ?? signal));
    });
    if (status !== 0)
      throw new CommandError(`${command} ${args.join(" ")} ended with ${String(status)}:\n${all}`);
    return output;
  }

  /** Runs a program in the background, does the work once it has printed a line, and stops it. @throws {@link CommandError} */
  async during(command: readonly [string, ...string[]], work: () => Promise<void>): Promise<void> {
    const [program, ...args] = command;
    const child = spawn(program, args, {
      cwd: this.project,
      env: this.#environment,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const ended = new Promise<number | string | null>((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code, signal) => resolve(code ?? signal));
    });
    const isReady = await Promise.race([
      ended.then(() => false),
      new Promise<boolean>((resolve) => child.stdout.once("data", () => resolve(true))),
    ]);
    try {
      if (isReady) await work();
    } finally {
      child.kill("SIGTERM");
    }
    const status = await ended;
    if (status !== 0 && status !== 143)
      throw new CommandError(`${command.join(" ")} ended with ${String(status)}`);
  }

  /** Starts a program in the project, with further variables. The caller reads its output and ends it. */
  start([program, ...args]: readonly [string, ...string[]], variables: NodeJS.ProcessEnv): ChildProcess {
    const env = { ...this.#environment, ...variables };
    return spawn(program, args, { cwd: this.project, env, stdio: ["ignore", "pipe", "pipe"] });
  }

  /** Writes a file of the project. */
  write(file: string, text: string): void {
    writeFileSync(join(this.project, file), text);
  }

  /** Reads a file of the project. */
  read(file: string): string {
    return readFileSync(join(this.project, file), "utf8");
  }

  /** Removes everything. */
  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** Writes an npmrc that knows one registry and no real credentials, and returns the environment that makes it the only one. */
function confineTo(registry: string, home: string): NodeJS.ProcessEnv {
  const settings = [
    `registry=${registry}`,
    `@holdfast:registry=${registry}`,
    `${registry.replace("http:", "")}:_authToken=not-a-secret`,
    // A request for any other host goes to this registry too, which is no proxy, and fails there.
    `proxy=${registry}`,
    `https-proxy=${registry}`,
    "noproxy=127.0.0.1",
  ];
  writeFileSync(join(home, ".npmrc"), `${settings.join("\n")}\n`);
  return {
    // This takes precedence over a project's npmrc.
    npm_config_registry: registry,
    npm_config_userconfig: join(home, ".npmrc"),
    npm_config_globalconfig: join(home, "no-global-npmrc"),
  };
}

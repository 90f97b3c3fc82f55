/*
 * A side on another host, through its ssh server. Each connection is a child, `ssh HOST holdfast replicate join …`, whose standard
 * streams the other host joins to one process there. ssh hands its words to a shell at the other side, so none of them comes from a
 * user: the side's name and settings travel in an alphabet that means nothing to a shell.
 */
import { type ChildProcess, spawn } from "node:child_process";
import type { Readable } from "node:stream";
import { HoldfastError, utf8, visible } from "@holdfast/environment/internal";
import { setImmediate } from "@holdfast/environment/real-time";
import { type ClientSession, startClientSession } from "@holdfast/net-reliable";
import { nodePorts, nodeRandom, pipeStream, Switchboard } from "@holdfast/platform-node";
import { batchLength, FrameError, frameSpace } from "@holdfast/wire-format/internal";
import { REMOTE_TIMING } from "./remote-timing.ts";
import { type LocalSide, sideText } from "./side-address.ts";
import type { SideSettings } from "./side-settings.ts";

/** Where the side is, and how it is reached. */
export interface SshSide {
  /** `USER@HOST` or `HOST`. */
  readonly host: string;
  readonly port: number | undefined;
  readonly side: LocalSide;
  readonly settings?: SideSettings | undefined;
  /** The program that is called in place of `ssh`. */
  readonly program: string;
  /** How `holdfast` is called at the other side: words of a shell. */
  readonly remoteCommand: string;
  /** Receives the warnings of `holdfast` on the other host. */
  readonly warn?: ((message: string) => void) | undefined;
}

/** The ssh client could not connect, or the other side has no `holdfast`. */
export class SshError extends HoldfastError<"ERR_HOLDFAST_SSH", { readonly host: string }> {
  static override readonly name: string = "SshError";

  constructor(host: string, reason: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_SSH", "retry", `${host} can't be reached by ssh: ${reason}`, { host }, options);
  }
}

/** The remote login shell printed text before `holdfast` started. It would do so again, so no retry helps. */
class LoginOutputError extends HoldfastError<"ERR_HOLDFAST_SSH", { readonly host: string }> {
  static override readonly name: string = "LoginOutputError";

  constructor(host: string, output: string) {
    const [line = ""] = output.trim().split(/\r?\n/, 1);
    const message = `the login shell on ${host} prints "${visible(line.slice(0, SHOWN_LENGTH_MAX))}" before holdfast starts: make its startup files, such as ~/.bashrc, print nothing unless the shell is interactive`;
    super("ERR_HOLDFAST_SSH", "io", message, { host });
  }
}

/** A session with a side, and its failure to connect. */
export interface SshSession {
  readonly session: ClientSession;
  /** Rejects when a connection fails before one has worked. */
  readonly failure: Promise<never>;
}

/** The error output of ssh is kept up to this length. */
const COMPLAINT_LENGTH_MAX = 2000;

/**
 * The most characters of a remote login shell's stray output that an error quotes. They suffice to find the line in a
 * startup file.
 */
const SHOWN_LENGTH_MAX = 200;

/** How `holdfast` begins a warning. */
const WARNING = "holdfast: warning: ";

/** The exit status of ssh and of a shell for a missing program. */
const NOT_FOUND_STATUS = 127;

/** Begins a session with the other host. */
export function startSshSession(side: SshSide): SshSession {
  const key = nodeRandom.bytes(16);
  const failure = Promise.withResolvers<never>();
  // Prevents an unhandled rejection: once the session works, nobody awaits `failure` any more.
  failure.promise.catch(() => undefined);
  const transport = new Switchboard(async () => {
    const child = startSsh(side, Buffer.from(key).toString("hex"));
    watch(side.host, child, (error) => failure.reject(error));
    passWarnings(side, child);
    if (child.stdout === null || child.stdin === null) throw new Error("ssh has no standard streams");
    checkFirstBytes(side.host, child.stdout, (error) => failure.reject(error));
    return pipeStream({ readable: child.stdout, writable: child.stdin, peer: `ssh ${side.host}` });
  });
  const options = { identity: { key }, address: "stream:ssh", timing: REMOTE_TIMING };
  return { session: startClientSession(options, { ...nodePorts, transport }), failure: failure.promise };
}

/**
 * The options of ssh: no terminal and no forwarding, so that the streams carry only Holdfast's bytes. A host that is
 * gone is noticed after a minute.
 */
const STREAMS_ALONE = [
  "-Txa",
  "-oClearAllForwardings=yes",
  "-oServerAliveInterval=15",
  "-oServerAliveCountMax=4",
];

function startSsh(
  { program, host, port, side, settings = {}, remoteCommand }: SshSide,
  meeting: string,
): ChildProcess {
  const name = Buffer.from(utf8.encode(sideText(side))).toString("base64url");
  const setUp =
    Object.keys(settings).length === 0
      ? ""
      : ` --settings ${Buffer.from(utf8.encode(JSON.stringify(settings))).toString("base64url")}`;
  const words = [
    ...STREAMS_ALONE,
    ...(port === undefined ? [] : ["-p", String(port)]),
    "--",
    host,
    `${remoteCommand} replicate join --meeting ${meeting} --side ${name}${setUp}`,
  ];
  return spawn(program, words, { stdio: ["pipe", "pipe", "pipe"] });
}

function passWarnings({ host, warn }: SshSide, child: ChildProcess): void {
  let unfinished = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    const lines = (unfinished + text).split("\n").map((line) => line.slice(0, COMPLAINT_LENGTH_MAX));
    unfinished = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith(WARNING)) warn?.(`${host}: ${line.slice(WARNING.length)}`);
  });
}

/**
 * Calls `fail` if the output of ssh does not begin with a frame, as when a login shell prints text. Without this check,
 * the session would just keep reconnecting.
 */
function checkFirstBytes(host: string, output: Readable, fail: (error: LoginOutputError) => void): void {
  let first = Buffer.alloc(0);
  const check = (piece: Buffer): void => {
    first = Buffer.concat([first, piece]);
    try {
      if (batchLength(frameSpace(first), 0, first.length) === undefined) return;
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      fail(new LoginOutputError(host, first.toString()));
    }
    output.off("data", check);
  };
  output.on("data", check);
}

/** Reports why a child ended, with the error output of ssh. */
function watch(host: string, child: ChildProcess, fail: (error: SshError) => void): void {
  let complaint = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    complaint = (complaint + text).slice(-COMPLAINT_LENGTH_MAX);
  });
  child.once("error", (cause) => fail(new SshError(host, cause.message, { cause })));
  // This listens for "exit" and not for "close", because a shared ssh master connection may keep the standard error
  // open.
  child.once("exit", (status, signal) => {
    // The exit is reported a moment later, because the last error output of ssh may not have arrived yet.
    setImmediate(() => {
      const said = complaint.trim().replaceAll(/\s+/g, " ");
      const reason = said === "" ? `ssh ended with ${signal ?? status}` : said;
      const hint =
        status === NOT_FOUND_STATUS
          ? "; install holdfast there, or say how it is called with --remote-command"
          : "";
      fail(new SshError(host, reason + hint));
    });
  });
}

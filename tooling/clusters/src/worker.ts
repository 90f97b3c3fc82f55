/*
 * The program of one boot, as the run sees it. The run writes its notes, so they outlast the host.
 *
 * A worker waits for the note of a call before it makes the call. So each call happens between its two notes, on any host and any clock.
 */
import { createInterface } from "node:readline";
import { writeNote } from "@holdfast/real-faults";
import type { Happening } from "@holdfast/real-faults/workload";
import type { Channel } from "./channel.ts";
import type { Message, Order, Settings } from "./worker-protocol.ts";

/** A worker is at work when it has had one call of each of these kinds answered, and has seen a post. */
const SIGNS_OF_WORK = ["count", "transfer", "audit", "read", "lock", "watch", "saw"] as const;

/** Where a worker's messages go. */
export interface Listener {
  readonly notesPath: string;
  /** Called with each message but notes. */
  readonly onMessage: (message: Message) => void;
}

/** A started worker. */
export class Worker {
  /** The members that it has been. */
  readonly rids: string[] = [];
  isServing = false;
  /** It has closed the volume, as ordered. */
  hasClosed = false;
  /** It has exited, or its host has lost power. */
  hasEnded = false;
  readonly #channel: Channel;
  readonly #settings: Settings;
  readonly #listener: Listener;
  #member: string;
  #missingSigns: Set<string> = new Set(SIGNS_OF_WORK);
  #isGivingUp = false;

  constructor(channel: Channel, settings: Settings, listener: Listener) {
    this.#channel = channel;
    this.#settings = settings;
    this.#listener = listener;
    this.#member = settings.name;
    // A host that loses power breaks its pipes.
    channel.input.on("error", (error) => this.#note({ type: "logged", text: String(error) }));
    createInterface({ input: channel.output })
      .on("line", (line) => this.#read(line))
      .on("error", () => this.#exited())
      .on("close", () => this.#exited());
  }

  /** True if it has made all kinds of calls since {@link forgetWork}. */
  get isAtWork(): boolean {
    return this.#missingSigns.size === 0 && !this.hasEnded;
  }

  /** The kinds of calls that it still owes. */
  get owed(): readonly string[] {
    return [...this.#missingSigns];
  }

  forgetWork(): void {
    this.#missingSigns = new Set(SIGNS_OF_WORK);
  }

  order(order: Order): void {
    if (!this.hasEnded) this.#channel.input.write(`${JSON.stringify(order)}\n`);
  }

  /** Call it right before its host loses power. */
  noteKill(): void {
    if (!this.hasEnded) this.#note({ type: "killed", isServer: this.isServing });
    this.hasEnded = true;
  }

  #read(line: string): void {
    const message = messageOf(line);
    if (message === undefined) return this.#note({ type: "logged", text: line });
    if (message.type === "note") return this.#takeNote(message);
    if (message.type === "started") this.order(this.#settings);
    if (message.type === "serving") this.isServing = message.isServing;
    if (message.type === "closed") this.hasClosed = true;
    if (message.type === "failed") this.#isGivingUp = true;
    if (message.type === "joined") {
      this.#member = message.member;
      this.#isGivingUp = false;
      this.rids.push(message.rid);
      this.forgetWork();
    }
    this.#listener.onMessage(message);
  }

  #takeNote({ member, happening, isAwaited }: Extract<Message, { type: "note" }>): void {
    writeNote(this.#listener.notesPath, member, happening);
    this.#missingSigns.delete(
      happening.type === "ended" ? happening.activity : happening.type === "saw" ? "saw" : "",
    );
    if (isAwaited) this.order({ type: "noted" });
  }

  #exited(): void {
    if (!this.hasEnded && !this.hasClosed && !this.#isGivingUp)
      this.#note({ type: "wrong", text: "its process ended by itself" });
    this.hasEnded = true;
  }

  #note(happening: Happening): void {
    writeNote(this.#listener.notesPath, this.#member, happening);
  }
}

/** A guest's channel also carries other output, and a loss of power cuts the last line. */
function messageOf(line: string): Message | undefined {
  if (!line.startsWith('{"type"')) return undefined;
  try {
    // Only the worker writes such lines.
    return JSON.parse(line) as Message;
  } catch {
    return undefined;
  }
}

/*
 * Copies the trees of one commit, while a server may go on committing and reusing their blocks.
 *
 * A reference names one content for ever. So when a node is gone, the copy starts again from a newer commit, and reads only what is new.
 *
 * A failed read is damage only if a commit that was read after the failure still reaches the same thing (A5). Nothing that has left the
 * volume returns to it, so the blocks were in use all the time.
 */
import { decodeNode, type TreeNode } from "@holdfast/btree";
import { isError } from "@holdfast/environment";
import {
  CheckOutrunError,
  NodeStore,
  readCurrentCommit,
  type SuperBlock,
  type VolumeCommit,
} from "@holdfast/volume/internal";
import type { BlockRef } from "@holdfast/wire-format";
import { type CheckRun, inParallel } from "./check-run.ts";
import { type CopiedNode, MetadataCommitCopy, nameOfRef, TREES } from "./metadata-commit-copy.ts";
import type { NodeShelf } from "./node-shelf.ts";

/** The longest chase of a server, after the first pass over the trees. */
const CHASE_MS = 60_000;

/** The nodes that one pass could not read, and those of the pass before. */
interface Pass {
  readonly failed: Map<string, Error>;
  readonly failedBefore: ReadonlyMap<string, Error>;
}

/** Gives copies of the newest commit. Earlier copies stay valid. */
export class MetadataCommitFollower {
  readonly #run: CheckRun;
  readonly #superBlock: SuperBlock;
  readonly #shelf: NodeShelf;
  readonly #store: NodeStore;
  readonly #nodes: Map<string, CopiedNode> = new Map();
  #newest: MetadataCommitCopy | undefined;

  constructor(run: CheckRun, superBlock: SuperBlock, shelf: NodeShelf) {
    this.#run = run;
    this.#superBlock = superBlock;
    this.#shelf = shelf;
    this.#store = new NodeStore(run.device, superBlock.fsid);
  }

  /** A commit that was the newest at some time during the call; the same object as last time if there is no newer one. */
  async newest(): Promise<MetadataCommitCopy> {
    const run = this.#run;
    const known = this.#newest?.commit.record;
    let commit = await readCurrentCommit(this.#superBlock, run, known?.term);
    if (this.#newest !== undefined && known?.term === commit.record.term && known.seq === commit.record.seq)
      return this.#newest;
    let pass = await this.#pass(commit, new Map());
    const untilMs = run.clock.now() + CHASE_MS;
    while (hasNewFailures(pass)) {
      if (run.clock.now() > untilMs) throw new CheckOutrunError();
      commit = await readCurrentCommit(this.#superBlock, run, commit.record.term);
      pass = await this.#pass(commit, pass.failed);
    }
    this.#newest = new MetadataCommitCopy(commit, {
      run,
      shelf: this.#shelf,
      nodes: this.#nodes,
      failed: pass.failed,
    });
    return this.#newest;
  }

  async #pass({ state }: VolumeCommit, failedBefore: Pass["failedBefore"]): Promise<Pass> {
    const pass: Pass = { failed: new Map(), failedBefore };
    await this.#copyAll(
      TREES.map((tree) => state[`${tree}Root`]).filter(({ address }) => address !== 0n),
      pass,
    );
    return pass;
  }

  /** True if these subtrees are copied whole. */
  async #copyAll(refs: readonly BlockRef[], pass: Pass): Promise<boolean> {
    const isMissing = (ref: BlockRef): boolean => this.#nodes.get(nameOfRef(ref))?.isWhole !== true;
    // The youngest nodes are replaced soonest.
    const missing = refs.filter(isMissing).sort((a, b) => Number(b.seq - a.seq));
    await inParallel(missing, (ref) => this.#copy(ref, pass));
    return !missing.some(isMissing);
  }

  async #copy(ref: BlockRef, pass: Pass): Promise<void> {
    const name = nameOfRef(ref);
    const read = pass.failedBefore.get(name) ?? (await this.#run.attempt(() => this.#read(ref)));
    if (isError(read)) return void pass.failed.set(name, read);
    const { node, number } = read;
    // A decoded branch has only references as children.
    const isWhole = node.type === "leaf" || (await this.#copyAll(node.children as readonly BlockRef[], pass));
    this.#nodes.set(name, { number, isWhole });
    if (this.#newest === undefined) this.#run.advance(1);
  }

  async #read(ref: BlockRef): Promise<{ readonly node: TreeNode; readonly number: number }> {
    const known = this.#nodes.get(nameOfRef(ref));
    const payload = known === undefined ? await this.#store.read(ref) : this.#shelf.get(known.number);
    return { node: decodeNode(payload, ref.address), number: known?.number ?? this.#shelf.put(payload) };
  }
}

function hasNewFailures({ failed, failedBefore }: Pass): boolean {
  return [...failed.keys()].some((name) => !failedBefore.has(name));
}

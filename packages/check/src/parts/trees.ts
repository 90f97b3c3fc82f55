/* Checks the trees of one commit: their nodes, their entries, and the audit over all of them. */
import { quarantineEntry } from "@holdfast/alloc-extent/internal";
import type { TreeEntry } from "@holdfast/btree";
import { Manifest } from "@holdfast/compaction";
import { isError } from "@holdfast/environment";
import { objectTreeEntry } from "@holdfast/object-store/internal";
import { DatasetTree } from "@holdfast/volume";
import { datasetItem, freeItem, memberItem } from "../audit/tree-items.ts";
import { type Complaint, VolumeAudit } from "../audit/volume-audit.ts";
import { type CheckRun, RESTORE } from "../check-run.ts";
import { type MetadataCommitCopy, type TreeName, TREES, type WalkedNode } from "../metadata-commit-copy.ts";
import { lostNamesText, objectsUnder } from "../names/object-names.ts";
import type { Finding } from "../report.ts";

const COPY_OUT =
  "stop all members; restore the volume from a backup, or make the file read-only and export its data to a new volume";

const EFFECTS: Readonly<Record<TreeName, Pick<Finding, "message" | "remedy">>> = {
  free: { message: "blocks cannot be granted, so writes fail", remedy: COPY_OUT },
  quarantine: { message: "blocks of former members cannot be freed, and servers may stop", remedy: COPY_OUT },
  members: { message: "journals cannot be found, so the volume cannot be opened", remedy: RESTORE },
  manifest: { message: "the items of all datasets and snapshots cannot be read", remedy: RESTORE },
  datasets: { message: "names of datasets and snapshots are lost", remedy: RESTORE },
  objects: { message: "records of objects are lost", remedy: COPY_OUT },
};

/** Checks all six trees. The audit is left out if one is damaged, because all that it owns would look leaked. */
export async function checkTrees(run: CheckRun, copy: MetadataCommitCopy): Promise<void> {
  const { state, layout } = copy.commit;
  const audit = new VolumeAudit({ state, layout, mkfs: { start: layout.dataBlock, lengthBlocks: 1 } });
  for (const tree of TREES) await checkTree(run, { copy, tree, audit });
  if (!run.isComplete) return;
  for (const complaint of audit.complaints()) {
    if (complaint !== undefined) run.find(findingOf(complaint));
    await run.pause();
  }
  const datasets = new DatasetTree(copy.open("datasets"));
  for await (const dataset of datasets.all())
    if ((await datasets.at(dataset))?.id !== dataset.id)
      run.find(
        findingOf({ kind: "mismatch", message: `the name of dataset ${dataset.name} does not lead to it` }),
      );
}

interface TreeWork {
  readonly copy: MetadataCommitCopy;
  readonly tree: TreeName;
  readonly audit: VolumeAudit;
}

async function checkTree(run: CheckRun, work: TreeWork): Promise<void> {
  const { copy, tree, audit } = work;
  const { message: effect, remedy } = EFFECTS[tree];
  const report = (what: string, block?: bigint): void => {
    run.isComplete = false;
    const message = `the ${tree} tree is damaged, ${effect}: ${what}`;
    run.find({
      severity: "damage",
      part: "tree",
      message,
      remedy,
      block: block === undefined ? undefined : Number(block),
    });
  };
  const lost: WalkedNode[] = [];
  for (const node of copy.nodes(tree)) {
    run.counts.treeNodes += 1;
    audit.addNode(node.block);
    await run.pause();
    if (node.damage === undefined) continue;
    lost.push(node);
    report(node.damage.message + (tree === "objects" ? lostNamesText(copy, node) : ""), node.block);
  }
  if (lost.length === 0) {
    const error = await run.attempt(() => feed(work));
    if (isError(error)) report(error.message);
  } else if (tree === "objects") {
    for await (const object of objectsUnder(run, copy, lost))
      run.find({
        severity: "damage",
        part: "object",
        message: "the records of an object are in a damaged node",
        remedy,
        object,
      });
  }
}

/** Reads a tree as members do, which verifies the place of each node and the form of each entry. */
async function feed({ copy, tree, audit }: TreeWork): Promise<void> {
  if (tree !== "manifest") {
    for await (const entry of copy.open(tree).scan()) addEntry(audit, tree, entry);
    return;
  }
  const manifest = new Manifest(copy.open(tree));
  // A view refuses segments whose keys overlap on one level.
  await manifest.view();
  for (const ref of await manifest.list()) audit.addSegment(ref);
  for (const record of await manifest.runs.list()) {
    audit.addRun(record);
    if ("ref" in record) audit.addSegment(record.ref);
  }
}

function addEntry(audit: VolumeAudit, tree: Exclude<TreeName, "manifest">, { key, value }: TreeEntry): void {
  switch (tree) {
    case "free":
      return audit.addFree(freeItem(key, value));
    case "quarantine":
      return audit.addQuarantined(quarantineEntry({ key, value }));
    case "objects":
      return audit.addObjectEntry(objectTreeEntry(key, value));
    case "members": {
      const item = memberItem(key, value);
      return item && audit.addMember(item);
    }
    case "datasets": {
      const item = datasetItem(key, value);
      return item && audit.addDatasetItem(item);
    }
  }
}

function findingOf({ kind, message, block }: Complaint): Finding {
  if (kind === "leak")
    return {
      severity: "warning",
      part: "space",
      message,
      block,
      remedy: "only this space is lost; a copy to a new volume regains it",
    };
  return {
    severity: "damage",
    part: kind === "overlap" ? "space" : "tree",
    message,
    block,
    remedy: COPY_OUT,
  };
}

/*
 * Why a request about a snapshot has no effect.
 */
import { type SnapshotProblem, SnapshotRefusal } from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";

/** A refusal that carries the name of the dataset. Like any refusal, it undoes the change. */
export class ProblemError extends RefusedError {
  static override readonly name: string = "ProblemError";

  readonly problem: SnapshotProblem;

  constructor(reason: keyof typeof SnapshotRefusal, dataset?: { readonly name: string }, detail = "") {
    super(SnapshotRefusal[reason], `a request about a snapshot is refused: ${reason}`);
    this.problem = { refusal: SnapshotRefusal[reason], dataset: dataset?.name ?? "", detail };
  }
}

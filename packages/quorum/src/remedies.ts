/** What errors and warnings tell an operator to do. A program with commands of its own names those. */
export interface QuorumRemedies {
  /** For terms that are used up. */
  readonly renew: string;
  /** For a voter that other hosts cannot dial. */
  readonly listen: string;
}

/** The remedies in the terms of this package. */
export const DEFAULT_REMEDIES: QuorumRemedies = {
  renew:
    "stop every process that takes part, then call renewElection(), or renewQuorum() for a region of your own",
  listen: "give every voter an address that the other hosts reach",
};

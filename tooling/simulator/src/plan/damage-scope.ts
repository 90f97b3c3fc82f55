/** What of the device may be damaged in a run, beside what every device does. */
export type DamageScope =
  /** Nothing. */
  | "none"
  /** One copy of what stands twice, and marks of elections: nobody may notice. */
  | "mirrored"
  /** Also what stands once: errors and loss of service are allowed, wrong data is not. */
  | "anything";

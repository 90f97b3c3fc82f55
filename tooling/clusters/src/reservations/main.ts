/* `npm run soak -- reservations`. */
import { runTrial } from "../guest-trial.ts";
import { tryReservations } from "./trial.ts";

await runTrial(tryReservations, { tgtd: "tgt", sg_persist: "sg3-utils" });

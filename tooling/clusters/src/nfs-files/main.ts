/* `npm run soak -- nfs-files`. */
import { runTrial } from "../guest-trial.ts";
import { tryNfsFiles } from "./trial.ts";

await runTrial(tryNfsFiles, { "ganesha.nfsd": "nfs-ganesha-vfs" });

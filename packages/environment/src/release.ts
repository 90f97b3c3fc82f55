/** The release of all packages. It appears on volumes, in greetings and in `holdfast --version`. */
export const RELEASE = "0.3.0-dev";

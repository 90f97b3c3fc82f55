/** The version of this package. `npm run version-packages` writes it. The version of `holdfast` is in `@holdfast/volume/release`. */
const VERSION = "0.4.0";

export { VERSION as RELEASE };

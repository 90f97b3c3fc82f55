// Lines of the changelogs. A note with headings stands as it was written. Updated dependencies get one line, without their commits.
const { getReleaseLine } = require("@changesets/changelog-git").default;

module.exports = {
  getReleaseLine: async (changeset, type) =>
    /^### /m.test(changeset.summary)
      ? changeset.summary
      : getReleaseLine({ ...changeset, commit: undefined }, type),
  getDependencyReleaseLine: async (_changesets, updated) =>
    updated.length === 0
      ? ""
      : `- Uses ${updated.map(({ name, newVersion }) => `\`${name}@${newVersion}\``).join(", ")}.`,
};

/** The user property in which the handles of programs record the encoding of a dataset's values. It goes where the values go. */
export const VALUES_PROPERTY = "holdfast:values";

package wire

// APILevel is the level that this release's daemon reports in Status, and the lowest that its commands accept.
// Raise it, together with API_LEVEL in the Python client, when they begin to need a method or a field that the
// latest release's daemon lacks. A daemon would ignore an unknown field without an error.
const APILevel = 3

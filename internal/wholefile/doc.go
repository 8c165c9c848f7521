// Package wholefile writes the agent's state files so that a power cut leaves either the old or the new content. It can
// add a checksum and a format version, and does not interpret the content.
//
// Muster uses plain files instead of a database because there are few of them, they rarely change, and the operator can
// read them with cat when nothing else works.
//
// # Atomic writes
//
// [Write] creates a temporary file, syncs it, renames it over the old one, and syncs the directory. Without the last
// step, a power cut could bring the old file back after the board has acted on the new one. During bootstrap, that
// would let the board vote twice. If only the last step fails, the new file is in place, but the caller still gets an
// error.
//
// # Checksums
//
// [WriteSealed] stores a checksum as the first JSON key. A flipped bit can leave valid JSON: in founding.json it could
// make a voter mistake its own data for another cluster's, and spread the changed plan. The checksum ignores white
// space, so the operator may indent a file. A stored file of format 1 has no checksum, and is read unchecked.
//
// # Versions
//
// The second key is the format version. WriteSealed reads the file that it replaces, preserves keys that the caller's
// type lacks, and refuses to replace a newer format. A new file or field therefore needs no extra code.
// docs/dev/formats.md has the rules.
package wholefile

// Package wholefile writes files atomically and, optionally, with a checksum and a format version. It knows nothing of
// their content. Plain files are used instead of a database because there are only a dozen, they rarely change, and an
// owner can read them with cat when nothing else works.
//
// # Atomic writes
//
// [Write] creates a temporary file, syncs it, renames it over the old one, and syncs the directory. Without the last
// step a power cut could bring the old file back after the board has answered from the new one; for a founding promise
// that would be a second vote. If only the last step fails, the new file is in place and the caller still gets an
// error.
//
// # Checksums
//
// [WriteSealed] stores a checksum as the first JSON key. A flipped bit can leave valid JSON: in founding.json it could
// make a voter mistake its own data for another cluster's, and spread the changed plan. The checksum ignores white
// space, so an owner may indent a file. Files without a checksum come from older versions and are read unchecked.
//
// # Versions
//
// The second key is the format version. WriteSealed reads the file that it replaces, preserves keys that the caller's
// type lacks, and refuses to replace a newer format. A new file or field therefore needs no extra code.
// docs/dev/formats.md has the rules.
package wholefile

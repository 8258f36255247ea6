// Decides what happens to one file of a project's directory at home. This code does no I/O.
//
// A version names a file's content: a letter for its kind, and the SHA-256 of its bytes or of a link's
// target. An empty one stands for no file.
#pragma once
#include <map>
#include <string>

#include "base/json.h"

namespace panal::compose {

enum class FileKind : char { kRegular = 'f', kExecutable = 'x', kLink = 'l' };
inline FileKind kind_of(const std::string& version) { return static_cast<FileKind>(version.front()); }
inline std::string digest_of(const std::string& version) { return version.substr(1); }
// The version of whatever Panal can neither send nor keep, such as a directory or a very large file.
inline const std::string kOpaqueVersion = "?";

// A file that the home has changed stays until the sender changes it too, unless it is an input.
struct WantedFile {
  std::string version = {};
  bool is_input = false;    // The loader reads it.
  bool is_env = false;      // It is never deleted, and going back leaves it alone if the home has changed it.
  bool is_seed = false;     // It is written only if it is absent, and then belongs to the home.
  bool is_private = false;  // It must not be created readable by everyone.
};
using FileManifest = std::map<std::string, WantedFile>;  // by absolute path

// What Panal remembers of a file that it manages, or has managed.
struct FileRecord {
  std::string version = {};  // that of the last manifest
  bool is_written = false;   // Otherwise, the file was already there, or is an env file.
  // What the disk had while an earlier version was wanted, if that differed. Going back restores it,
  // and leaves the file alone if it is opaque.
  std::map<std::string, std::string> variants = {};
};

enum class FileDirection { kForward, kBack };

struct FileOutcome {
  std::string on_disk;      // the version that the disk has afterwards
  bool saves_copy = false;  // Someone else has written what it replaces.
  bool restarts = false;    // The containers that mount the file run with another version.
  FileRecord record = {};
};
// `wanted` has an empty version if the manifest lacks the file. `is_own` says whether it is in the project's
// directory. Another file is never deleted, because other projects may use it.
FileOutcome plan_file(const WantedFile& wanted, FileRecord record, const std::string& on_disk,
                      FileDirection direction, bool is_own);

template <class A>
void fields(A& a, WantedFile& file) {
  a("Version", file.version);
  a.opt("Input", file.is_input);
  a.opt("Env", file.is_env);
  a.opt("Seed", file.is_seed);
  a.opt("Private", file.is_private);
}
template <class A>
void fields(A& a, FileRecord& record) {
  a("Version", record.version);
  a.opt("Written", record.is_written);
  a.opt("Variants", record.variants);
}

}  // namespace panal::compose

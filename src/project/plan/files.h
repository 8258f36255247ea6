// Decides what happens to the files of a project's directory, from three versions: the release's, the one
// that Panal has last written or was sent, and the disk's.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

enum class FileVerdict {
  kWrite,      // or delete; nothing is lost
  kOverwrite,  // It replaces what someone else has written.
  kKeep,
  kWithhold,  // The file stays although the sender has changed it.
};

struct FileFacts {
  std::string on_disk = {};
  std::optional<FileRecord> record = {};
  bool is_untouched = false;  // The disk has a version that a sender knows.
  bool is_named = false, is_in_writable_mount = false, is_in_directory = true, is_restored = false;
  bool goes_back = false;
};
// `wanted` is null if the release lacks the file.
FileVerdict judge_file(const ReleaseFile* wanted, const FileFacts& facts);
// Fills in all but the last three facts. `named` is as in Intent.
FileFacts read_file_facts(const Store& store, const Ledger& ledger, const FileVersions& named,
                          const std::string& path, std::string on_disk);

// Fills in the plan's files, and their part of its ledger.
void plan_files(const PlanInput& input, Plan& plan);

// These show the directory as it is after the plan.
std::string read_planned_version(const Disk& disk, const Plan& plan, const std::string& path);
std::string resolve_planned_links(const PlanInput& input, const Plan& plan, const std::string& path,
                                  std::vector<std::string>* links = nullptr);
// Returns the resolved sources in the release's root that some container may write to.
std::vector<std::string> list_writable_sources(const PlanInput& input, const Plan& plan);
// Returns the files at or below the path, or none unless they are few and small.
std::vector<std::string> list_small_files(const Disk& disk, const std::string& path);

// For a file that the loader has read.
inline bool may_be_env_file(const std::string& path) {
  return !path.ends_with(".yaml") && !path.ends_with(".yml");
}

}  // namespace panal::project

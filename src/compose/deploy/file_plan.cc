#include "compose/deploy/file_plan.h"

namespace panal::compose {

// The first row that applies decides.
static std::string choose_version(const WantedFile& wanted, const FileRecord& record,
                                  const std::string& on_disk, FileDirection direction, bool is_own) {
  const bool is_forward = direction == FileDirection::kForward;
  if (wanted.is_seed) return is_forward && on_disk.empty() ? wanted.version : on_disk;
  if (wanted.is_env && !is_forward && !on_disk.empty() && on_disk != record.version) return on_disk;
  if (wanted.version == record.version)
    return is_forward && !wanted.version.empty() && (wanted.is_input || on_disk.empty()) ? wanted.version
                                                                                         : on_disk;
  if (const auto variant = record.variants.find(wanted.version);
      !is_forward && variant != record.variants.end())
    return variant->second != kOpaqueVersion ? variant->second : on_disk.empty() ? wanted.version : on_disk;
  if (!wanted.version.empty()) return wanted.version;
  return is_own && record.is_written && on_disk == record.version ? "" : on_disk;
}

FileOutcome plan_file(const WantedFile& wanted, FileRecord record, const std::string& on_disk,
                      FileDirection direction, bool is_own) {
  FileOutcome outcome{choose_version(wanted, record, on_disk, direction, is_own)};
  if (wanted.is_seed) return outcome;
  const bool is_changed = outcome.on_disk != on_disk, is_new_version = wanted.version != record.version;
  // The restore of a project puts the earlier version back before it goes back.
  const bool is_restored = direction == FileDirection::kBack && !is_changed && on_disk == wanted.version;
  const bool is_from_sibling = !is_own && on_disk == wanted.version && !record.version.empty();
  const bool is_foreign = !on_disk.empty() && on_disk != record.version && !is_restored && !is_from_sibling;
  outcome.saves_copy = is_changed && is_foreign;
  // Another project, or an attempt that was interrupted, may have written the file already.
  outcome.restarts = is_changed || (is_new_version && !record.version.empty() && !wanted.version.empty());

  if (is_foreign && (is_changed || is_new_version))
    record.variants[record.version] = is_changed || on_disk == wanted.version ? on_disk : kOpaqueVersion;
  else if (is_new_version)
    record.variants.erase(record.version);
  record.is_written |= is_changed && !wanted.is_env;
  record.version = wanted.version;
  outcome.record = std::move(record);
  return outcome;
}

}  // namespace panal::compose

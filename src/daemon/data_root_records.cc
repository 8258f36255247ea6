#include "daemon/data_root_records.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/json_indent.h"
#include "base/json_path.h"
#include "base/path.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "daemon/docker_paths.h"
#include "daemon/root_directories.h"

namespace panal {
namespace {

constexpr const char* kPinnedDataRootFile = "/etc/panal/data-root";

bool has_database(const std::string& data_root) { return exists(data_root + "/node.db"); }

// Other daemons on the machine, such as those of a lab, get their own roots from flags or from another file.
bool is_machines_daemon(const DaemonOptions& options) {
  return options.exec_root == DaemonOptions{}.exec_root ||
         (!options.is_config_file_explicit &&
          !find_at(parse_json(options.flags_json).value_or(nullptr), {"exec-root"}));
}

bool may_use_pin(const DaemonOptions& options) {
  return (options.config_file == DaemonOptions{}.config_file || is_shared_with_docker(options.config_file)) &&
         !find_at(parse_json(options.flags_json).value_or(nullptr), {"data-root"});
}

// Returns an empty string if the file does not exist.
Result<std::string> read_recorded_root(const std::string& file) {
  const auto text = read_file(file, 16 << 10);
  if (!text) return text.error().code == Code::kNotFound ? Result<std::string>{} : fail(text.error());
  std::string path(trim(text->substr(0, text->find('\n'))));
  if (!path.starts_with('/')) return fail(Code::kInvalid, file + " must contain an absolute path");
  return path;
}

Result<> write_root_record(const std::string& file, const std::string& text) {
  return read_file(file).value_or("") == text ? Result<>{} : write_file_atomic(file, text, 0644);
}

// A setting that names Panal's data takes precedence, because the administrator has moved the data there.
Result<std::string> apply_pin(const std::string& configured) {
  TRY(const std::string pinned, read_recorded_root(kPinnedDataRootFile));
  return pinned.empty() || (configured != kDefaultDataRoot && has_database(configured)) ? configured : pinned;
}

// Deleting the default directory is the usual way to start afresh, so it counts only if it is a symlink or
// has a file system of its own.
Result<> record_last_data_root(const std::string& data_root) {
  struct statx status{};
  if (::statx(AT_FDCWD, data_root.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &status) != 0)
    return fail(sys_error(errno, "statx", data_root));
  if (data_root == kDefaultDataRoot && S_ISDIR(status.stx_mode) &&
      (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0)
    return remove_tree(kLastDataRootFile);
  std::error_code error;
  const std::string real = std::filesystem::canonical(data_root, error);
  return write_root_record(kLastDataRootFile, data_root + "\n" + real + "\n");
}

Result<> replace_settings_file(const std::string& path, const Json& settings) {
  std::error_code error;
  const std::string real = std::filesystem::canonical(path, error);
  struct stat status{};
  if (::stat(real.c_str(), &status) != 0) return fail(sys_error(errno, "stat", path));
  return write_file_atomic(real, format_json_indented(settings, "  ") + "\n",
                           static_cast<int>(status.st_mode & 0777));
}

}  // namespace

Result<> use_pinned_data_root(DaemonOptions& options) {
  if (may_use_pin(options)) {
    TRY(const std::string root, apply_pin(options.data_root));
    if (root != options.data_root && options.data_root != kDefaultDataRoot)
      options.warnings.push_back("data-root has no effect, because " + std::string(kPinnedDataRootFile) +
                                 " names " + root);
    options.data_root = root;
  }
  return {};
}

bool has_data_root_vanished(const DaemonOptions& options) {
  if (!is_machines_daemon(options) || has_database(options.data_root) ||
      has_database(options.data_root + "/panal") || !exists(kLastDataRootFile))
    return false;
  const std::string root = clean_absolute_path(options.data_root);
  return std::ranges::any_of(std::array{kLastDataRootFile, kPinnedDataRootFile}, [&root](const char* file) {
    const auto recorded = read_recorded_root(file);
    if (!recorded) return true;
    const std::string path = clean_absolute_path(*recorded);
    // Without the disk, resolve_data_root() cannot find the subdirectory.
    return path == root || path == root + "/panal";
  });
}

void record_data_root(const DaemonOptions& options) {
  if (!is_machines_daemon(options) || !exists("/etc/panal")) return;
  auto recorded = record_last_data_root(options.data_root);
  if (recorded && may_use_pin(options)) recorded = pin_data_root();
  if (!recorded) log::warn("failed to record the data root", {{"error", recorded.error().message}});
}

Result<> pin_data_root() {
  const std::string file = DaemonOptions{}.config_file;
  const bool is_shared = is_shared_with_docker(file);
  if (!exists(file) || (!is_shared && !exists(kPinnedDataRootFile))) return {};
  TRY(const std::string bytes, read_file(file, 1 << 20));
  TRY(const std::string text, decode_text_file(bytes));
  TRY(Json settings, parse_json(trim(text).empty() ? "{}" : text));
  const std::string configured = string_at(settings, {"data-root"});
  TRY(const std::string selected, apply_pin(configured.empty() ? kDefaultDataRoot : configured));
  const std::string root = resolve_data_root(selected);
  if (!has_database(root)) return {};
  TRYV(write_root_record(kPinnedDataRootFile, root + "\n"));
  if (!is_shared || configured != root) return {};
  settings.get_object().erase("data-root");
  return replace_settings_file(file, settings);
}

}  // namespace panal

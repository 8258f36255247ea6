#include "history/logs/held_logs.h"

#include <algorithm>
#include <cstdio>

#include "base/json.h"
#include "engine/logs/json_file_writer.h"

namespace panal::history {

static constexpr const char* kOriginFile = "/origin.json";
static constexpr const char* kUnfinishedSuffix = ".tmp";

static bool is_log_file(const std::string& name, const LogOrigin& origin) {
  return is_raw_log_file(name) || is_json_log_file(name, origin.id);
}

Result<> HeldLogs::hold(const LogOrigin& origin, const std::string& container_directory) const {
  if (exists(path(origin))) return {};
  TRY(const std::vector<std::string> names, list_dir(container_directory));
  const std::string staging = path(origin) + kUnfinishedSuffix;
  const auto link_files = [&]() -> Result<> {
    TRYV(make_dirs(staging));
    TRYV(write_file(staging + kOriginFile, encode_json(origin)));
    for (const std::string& name : names) {
      const std::string file = container_directory + "/" + name;
      if (is_log_file(name, origin) && ::link(file.c_str(), (staging + "/" + name).c_str()) != 0)
        return fail(sys_error(errno, "link", file));
    }
    if (::rename(staging.c_str(), path(origin).c_str()) != 0)
      return fail(sys_error(errno, "rename", staging));
    return {};
  };
  auto outcome = link_files();
  if (!outcome) (void)remove_tree(staging);  // recover() tries again.
  return outcome;
}

std::vector<LogOrigin> HeldLogs::recover() const {
  std::vector<LogOrigin> held;
  for (const std::string& name : list_dir_or_empty(directory_)) {
    auto origin = decode_json<LogOrigin>(read_file(directory_ + "/" + name + kOriginFile).value_or(""));
    if (origin && origin->id == name && Workload::parse(origin->workload.key()))
      held.push_back(std::move(*origin));
    else
      (void)remove_tree(directory_ + "/" + name);  // The next start tries again.
  }
  return held;
}

bool HeldLogs::has_all_files(const std::string& container_directory, const LogOrigin& origin) const {
  const std::vector<std::string> present = list_dir_or_empty(container_directory);
  return std::ranges::all_of(list_dir_or_empty(path(origin)), [&](const std::string& name) {
    return !is_log_file(name, origin) || std::ranges::binary_search(present, name);
  });
}

Result<> HeldLogs::complete(const LogOrigin& origin) const {
  if (!origin.is_json) return {};
  JsonLog log(path(origin), origin.id, {.max_size_bytes = 0, .max_files = 1}, boot_id_);
  for (bool has_numbered = false;;) {
    TRY(const JsonLog::StepResult next, log.step("", /*exited=*/true));
    if (next == JsonLog::StepResult::kMore) continue;
    if (next != JsonLog::StepResult::kNumberRawFile || std::exchange(has_numbered, true)) return {};
    number_active_log(raw_log_path(path(origin)));
  }
}

void HeldLogs::release(const LogOrigin& origin) const {
  ::unlink((path(origin) + kOriginFile).c_str());
  (void)remove_tree(path(origin));  // recover() deletes a directory without an origin.
}

}  // namespace panal::history

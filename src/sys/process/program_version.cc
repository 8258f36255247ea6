#include "sys/process/program_version.h"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <mutex>

#include "base/text.h"
#include "sys/process/spawn.h"

namespace panal {

namespace {

using ProgramVersion = std::pair<int64_t, int64_t>;  // major and minor

struct VersionRequirement {
  std::string_view program;
  const char* version_flag;
  ProgramVersion minimum;
};

constexpr VersionRequirement kVersionRequirements[] = {
    {"conmon", "--version", {2, 1}},  // With 2.0, every exec exits with 137.
    {"haproxy", "-v", {2, 6}},        // Earlier versions add servers only in experimental mode.
    {"nft", "--version", {1, 0}},     // 0.9.8 rejects the rules.
};

// Returns the program's first write to stdout.
Result<std::string> read_version_text(const std::string& path, const char* flag) {
  constexpr int kTimeoutMs = 2000;
  TRY(auto pipe, make_pipe());
  TRY(const int pid, spawn({.argv = {path, flag}, .fds = {{pipe.second.get(), 1}}}));
  pipe.second.reset();
  pollfd readable{pipe.first.get(), POLLIN, 0};
  char text[256];
  const ssize_t size = ::poll(&readable, 1, kTimeoutMs) > 0 ? ::read(readable.fd, text, sizeof text) : 0;
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
  return std::string(text, static_cast<size_t>(std::max<ssize_t>(size, 0)));
}

// Reads the first number of a text such as "nftables v1.0.6" or "HAProxy version 2.6.12-1".
std::optional<ProgramVersion> parse_program_version(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_of("0123456789"), text.size()));
  const auto numbers = split(text.substr(0, text.find_first_not_of("0123456789.")), '.');
  if (numbers.size() < 2) return std::nullopt;
  return ProgramVersion{parse_int(numbers[0]).value_or(0), parse_int(numbers[1]).value_or(0)};
}

}  // namespace

std::string version_problem(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename();
  const auto* required = std::ranges::find(kVersionRequirements, name, &VersionRequirement::program);
  struct stat file{};
  if (required == std::end(kVersionRequirements) || ::stat(path.c_str(), &file) != 0) return "";

  static std::mutex mutex;
  static std::map<std::tuple<std::string, ino_t, time_t>, std::optional<ProgramVersion>> versions;
  const std::lock_guard lock(mutex);
  const auto [entry, is_new] = versions.try_emplace({path, file.st_ino, file.st_ctime});
  auto& version = entry->second;
  if (is_new) version = parse_program_version(read_version_text(path, required->version_flag).value_or(""));
  if (!version || *version >= required->minimum) return "";
  return fmt::format("{} {}.{} is too old; Panal needs {}.{} or later", name, version->first, version->second,
                     required->minimum.first, required->minimum.second);
}

}  // namespace panal

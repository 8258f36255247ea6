#include "sys/volumes/deadlines.h"

#include <cerrno>
#include <cstdio>
#include <ctime>
#include <filesystem>

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"

namespace panal {

struct DeadlineFile {
  std::string boot_id;
  int64_t deadline_ns = 0;
  std::vector<VolumeUser> users;
};
template <class A>
void fields(A& a, VolumeUser& user) {
  a("ID", user.container_id);
  a("Cgroup", user.cgroup);
  a("Paused", user.paused);
}
template <class A>
void fields(A& a, DeadlineFile& file) {
  a("BootID", file.boot_id);
  a("Deadline", file.deadline_ns);
  a("Users", file.users);
}

static std::string file_prefix(Deadlines::Kind kind) {
  return kind == Deadlines::Kind::kLease ? "lease." : "pause.";
}

BootTime boot_time() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec);
}

Deadlines::Deadlines(std::string dir, std::string cgroup_root)
    : dir_(std::move(dir)),
      cgroup_root_(std::move(cgroup_root)),
      boot_id_(trim(read_file("/proc/sys/kernel/random/boot_id").value_or(""))) {}

std::string Deadlines::path(Kind kind, const std::string& key) const {
  return dir_ + "/" + file_prefix(kind) + key;
}

Result<> Deadlines::write(Kind kind, const Entry& entry) const {
  const DeadlineFile file{boot_id_, entry.deadline.count(), entry.users};
  TRYV(make_dirs(dir_));
  // The file is not synced, because it is of no use after a reboot.
  const std::string temp = dir_ + "/new." + file_prefix(kind) + entry.key;
  TRYV(write_file(temp, encode_json(file)));
  if (::rename(temp.c_str(), path(kind, entry.key).c_str()) != 0)
    return fail(sys_error(errno, "rename", temp));
  return {};
}

void Deadlines::erase(Kind kind, const std::string& key) const { ::unlink(path(kind, key).c_str()); }

Result<std::optional<Deadlines::Entry>> Deadlines::read(Kind kind, const std::string& key) const {
  const auto text = read_file(path(kind, key));
  if (!text && text.error().code == Code::kNotFound) return std::nullopt;
  TRYV(text);
  // Only a power loss can damage a file, so such a file is from before a reboot, too.
  const auto file = decode_json<DeadlineFile>(*text);
  if (!file || file->boot_id != boot_id_) return std::nullopt;
  return Entry{key, BootTime(file->deadline_ns), file->users};
}

Deadlines::Listing Deadlines::list(Kind kind) const {
  const std::string prefix = file_prefix(kind);
  Listing listing;
  std::error_code error;
  for (std::filesystem::directory_iterator it(dir_, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (!name.starts_with(prefix)) continue;
    auto entry = read(kind, name.substr(prefix.size()));
    if (!entry) listing.is_complete = false;
    if (auto found = std::move(entry).value_or(std::nullopt)) listing.entries.push_back(std::move(*found));
  }
  if (error && error.value() != ENOENT) listing.is_complete = false;
  return listing;
}

static std::set<std::string> expired_cgroups(const std::vector<Deadlines::Entry>& leases, BootTime now) {
  std::set<std::string> cgroups;
  for (const auto& lease : leases)
    if (lease.deadline <= now)
      for (const auto& user : lease.users) cgroups.insert(user.cgroup);
  return cgroups;
}

std::set<std::string> Deadlines::fenced_cgroups(BootTime now) const {
  return expired_cgroups(list(Kind::kLease).entries, now);
}

bool Deadlines::thaw(const std::vector<VolumeUser>& users, BootTime now) const {
  const Listing leases = list(Kind::kLease);
  if (!leases.is_complete) return false;
  const auto fenced = expired_cgroups(leases.entries, now);
  for (const auto& user : users)
    if (!user.paused && !fenced.contains(user.cgroup)) freezer(user.cgroup).thaw();
  return true;
}

}  // namespace panal

#include "agent/floating_address/keepalived_container.h"

#include <algorithm>
#include <charconv>

#include "agent/floating_address/keepalived_config.h"
#include "base/log.h"
#include "engine/containers/system_container.h"

namespace panal {

static constexpr const char* kKeepalivedName = "panal-address";
static constexpr int kKeepalivedStopSeconds = 3;
// The next holder resets the connections that are still open. So new ones are deferred for this long, while
// short requests finish. Clients repeat their first packet after a second, and then reach the next holder.
static constexpr Duration kHandoverDrainTime = 700ms;
// From 2.2.8, keepalived ignores a priority file on a read-only mount. So the mount is writable, but its
// files belong to another user, and the container lacks the capabilities to change them.
static constexpr const char* kKeepalivedConfigMount = "/address";
static constexpr uint32_t kKeepalivedConfigOwner = 1;

void KeepalivedContainer::adopt() {
  for (const auto& [id, live] : containers_.all())
    if (is_keepalived(live->record)) live_ = live;
  has_files_ = files().exists(dir_);
  if (!is_running()) return;
  config_ = files().read_file(dir_ + "/config/keepalived.conf").value_or("");
  const std::string priority = files().read_file(dir_ + "/config/priority").value_or("");
  (void)std::from_chars(priority.data(), priority.data() + priority.size(), priority_);  // Otherwise it is 0.
}

bool KeepalivedContainer::is_outdated() const {
  return live_ && std::ranges::any_of(live_->record.host.mounts, [](const Mount& mount) {
           return mount.target == kKeepalivedConfigMount && mount.read_only;
         });
}

// keepalived never reads a partial file.
Result<> KeepalivedContainer::write_config_file(const std::string& name, std::string_view content) {
  const std::string next = dir_ + "/config/next";
  TRYV(files().write_file(next, content, 0644));
  TRYV(files().chown(next, kKeepalivedConfigOwner, kKeepalivedConfigOwner));
  return files().rename(next, dir_ + "/config/" + name);
}

Result<> KeepalivedContainer::set_priority(int priority) {
  if (priority == priority_) return {};
  TRYV(write_config_file("priority", std::to_string(priority) + "\n"));
  priority_ = priority;
  return {};
}

// The file is mounted by itself, so the container cannot replace it with a symlink.
Result<> KeepalivedContainer::send_heartbeat() { return files().write_file(dir_ + "/heartbeat", "\n"); }

Result<> KeepalivedContainer::write_files(const std::string& config, int priority) {
  has_files_ = true;
  TRYV(files().make_dirs(dir_));
  TRYV(files().make_dirs(dir_ + "/config", 0755));
  TRYV(files().chown(dir_ + "/config", kKeepalivedConfigOwner, kKeepalivedConfigOwner));
  TRYV(write_config_file("keepalived.conf", config));
  TRYV(write_config_file("heartbeat.sh", kKeepalivedHeartbeatScript));
  // A reproducible build, such as Debian 13's, exits without a file of its build options, which it only
  // prints.
  TRYV(files().write_file(dir_ + "/build-options", "\n"));
  TRYV(files().write_file(dir_ + "/passwd", "root:x:0:0::/:/bin/sh\n"));
  TRYV(send_heartbeat());
  config_ = config;
  priority_ = 0;
  return set_priority(priority);
}

HostConfig KeepalivedContainer::host_config(const std::string& program) {
  HostConfig host = system_host_config(files());
  host.network_mode = "host";
  host.cap_add = {"NET_ADMIN", "NET_RAW", "SETGID"};  // It clears its groups before it runs a script.
  host.tmpfs = {{"/run", "size=1m"}, {"/tmp", "size=1m"}};
  host.mounts.insert(host.mounts.end(),
                     {system_mount(program, "/bin/keepalived"),
                      system_mount(dir_ + "/build-options", "/bin/keepalived.config-opts"),
                      system_mount(files().real_path("/bin/sh").value_or("/bin/sh"), "/bin/sh"),
                      system_mount(dir_ + "/passwd", "/etc/passwd")});
  for (Mount mount : {system_mount(dir_ + "/config", kKeepalivedConfigMount),
                      system_mount(dir_ + "/heartbeat", "/run/heartbeat")}) {
    mount.read_only = false;
    host.mounts.push_back(std::move(mount));
  }
  return host;
}

Task<Result<>> KeepalivedContainer::start(std::string config, int priority) {
  CO_TRYV(write_files(config, priority));
  // A node that does not hear the holder would take the address, too.
  co_await host_.open_firewall();

  ContainerConfig container;
  container.cmd = {"/bin/keepalived", "--vrrp",      "--dont-fork",
                   "--log-console",   "--no-syslog", "--use-file=/address/keepalived.conf"};
  const HostConfig host = host_config(host_.find_keepalived());
  // If a user's container has the name, the engine picks a random one.
  const std::string name = containers_.records().check_name_free(kKeepalivedName) ? kKeepalivedName : "";
  CO_TRY(const auto created,
         co_await containers_.create(name, container, host, {}, ContainerOrigin::kSystem));
  CO_TRY(live_, containers_.find(created.id));
  co_return co_await containers_.lifecycle().start(live_);
}

Task<Result<>> KeepalivedContainer::remove(Loop& loop) {
  if (!exists()) co_return Result<>{};
  if (const std::string held = host_.held_address().value_or(""); is_running() && !held.empty()) {
    log::info("handing over the floating address", {{"address", held}});
    if (const auto deferred = co_await host_.defer_connections(held))
      co_await loop.sleep(kHandoverDrainTime);
    else
      log::warn("failed to defer new connections", {{"error", deferred.error().message}});
  }
  // On SIGTERM, keepalived announces that it gives up the address. The forced removal covers a failure.
  if (is_running()) (void)co_await containers_.lifecycle().stop(live_, kKeepalivedStopSeconds, "SIGTERM");
  Result<> removed;
  if (live_) removed = co_await containers_.lifecycle().remove(live_, /*force=*/true, /*volumes=*/true);
  CO_TRYV(co_await host_.release());
  if (!removed && !live_->removed) co_return removed;
  live_.reset();
  if (files().exists(dir_)) CO_TRYV(files().remove_tree(dir_));
  has_files_ = false;
  co_return Result<>{};
}

std::string KeepalivedContainer::describe_exit() const {
  return fmt::format("keepalived has exited with code {} (see \"panal logs {}\")",
                     live_ ? live_->record.state.exit_code : 0, kKeepalivedName);
}

}  // namespace panal

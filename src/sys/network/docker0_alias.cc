#include "sys/network/docker0_alias.h"

#include <sys/inotify.h>

#include <algorithm>
#include <array>

#include "base/log.h"
#include "model/docker_marker.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static constexpr const char* kDocker0 = "docker0";

// The pid file covers a dockerd that is installed elsewhere: it writes the file before it sets up networks.
static constexpr std::array<std::pair<const char*, const char*>, 6> kDockerFiles = {{
    {"/usr/bin", "dockerd"},
    {"/usr/sbin", "dockerd"},
    {"/usr/local/bin", "dockerd"},
    {"/usr/local/sbin", "dockerd"},
    {"/snap", "docker"},
    {"/run", "docker.pid"},
}};

static bool docker_is_present() {
  if (exists(kDockerDisabledFile)) return false;
  return std::ranges::any_of(
      kDockerFiles, [](const auto& file) { return exists(std::string(file.first) + "/" + file.second); });
}

static Result<> remove_alias(const std::string& bridge) {
  TRY(auto rtnl, Rtnl::open());
  const int index = rtnl.index(bridge);
  if (index == 0 || rtnl.index(kDocker0) != index) return {};
  return rtnl.remove_altname(bridge, kDocker0);
}

// Gives the bridge the alternative name docker0. Returns false if another interface has that name.
static Result<bool> add_alias(const std::string& bridge) {
  TRY(auto rtnl, Rtnl::open());
  if (const int owner = rtnl.index(kDocker0); owner != 0) return owner == rtnl.index(bridge);
  TRYV(rtnl.add_altname(bridge, kDocker0));
  return true;
}

static Result<Fd> watch_docker_directories() {
  Fd fd(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "inotify_init1"));
  for (const auto& [directory, name] : kDockerFiles)
    if (::inotify_add_watch(fd.get(), directory, IN_CREATE | IN_MOVED_TO) < 0 && errno != ENOENT)
      return fail(sys_error(errno, "inotify_add_watch", directory));
  return fd;
}

void Docker0Alias::assign(const std::string& bridge) {
  if (watch_ && bridge == bridge_) return;
  const auto remove_from = [](const std::string& name) {
    if (auto removed = remove_alias(name); !removed)
      log::warn("failed to remove the name docker0", {{"error", removed.error().message}});
  };
  if (watch_) {
    std::exchange(watch_, nullptr)->close();
    remove_from(bridge_);
  }
  bridge_ = bridge;
  if (bridge.empty()) return;

  auto watch = watch_docker_directories();  // before the check, so that no installation is missed
  if (!watch || docker_is_present()) return remove_from(bridge);  // a killed daemon leaves the name behind
  const auto added = add_alias(bridge);
  if (!added) log::warn("failed to add the name docker0", {{"error", added.error().message}});
  if (!added || !*added) return;
  watch_ = std::make_shared<AsyncFd>(loop_, std::move(*watch));
  scope_.spawn(release_when_docker_appears(watch_));
}

Task<void> Docker0Alias::release_when_docker_appears(std::shared_ptr<AsyncFd> watch) {
  std::array<char, 4096> events;
  while (co_await watch->readable() != AsyncFd::Ready::kClosed) {
    // The events are discarded, because docker_is_present() checks the files itself.
    while (::read(watch->get(), events.data(), events.size()) > 0) continue;
    // assign() may have replaced this watch, in which case it is closed and the loop ends.
    if (watch != watch_ || !docker_is_present()) continue;
    log::info("Docker was installed or started; releasing the interface name docker0");
    assign("");
  }
}

}  // namespace panal

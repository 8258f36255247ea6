#include "agent/task_data.h"

#include "io/host_files_test.h"
#include "io/loop_test.h"

namespace panal {
namespace {

struct MountSources {
  test::VirtualLoop loop;
  test::MemoryFiles files;
  Shares shares{loop, files};
  std::map<std::string, Volume> volumes;

  MountSources() {
    for (const char* path : {"/srv/db", "/nas/db", "/nas/disk/db", "/pool/db"})
      REQUIRE(files.make_dirs(path));
    files.entries["/srv/app.sock"].info.mode = S_IFSOCK;
    files.mounted["/nas"] = {"0:50", "/nas", "nfs4", "nas:/data"};
    files.mounted["/nas/disk"] = {"8:2", "/nas/disk", "ext4", "/dev/sda2"};
    files.mounted["/pool"] = {"0:51", "/pool", "fuse.mergerfs", "pool"};
    files.on_probe = [](const std::string&) {};
    volumes["plain"] = {};
    volumes["remote"].options = {{"type", "nfs"}, {"device", ":/data"}};
  }

  Task<void> judge(std::vector<Mount> mounts, std::optional<bool>& result) {
    result = co_await are_mounts_portable(shares, volumes, std::move(mounts));
  }

  bool are_portable(const std::vector<std::string>& sources) {
    std::vector<Mount> mounts;
    for (const std::string& source : sources) {
      Mount& mount = mounts.emplace_back();
      mount.type = source.starts_with('/') ? "bind" : "volume";
      mount.source = source;
    }
    std::optional<bool> result;
    Scope scope;
    scope.spawn(judge(std::move(mounts), result));
    loop.advance(1s);
    return result.value();
  }
};

}  // namespace

TEST_CASE("task data: only sockets and network file systems are portable") {
  MountSources node;
  CHECK(node.are_portable({"/nas/db", "/srv/app.sock", "remote", "/var/run/docker.sock"}));
  for (const char* data : {"/srv/db", "/nas/disk/db", "/pool/db", "/missing", "plain"}) {
    CAPTURE(data);
    CHECK(!node.are_portable({"/nas/db", data}));
  }
}

}  // namespace panal

// A pool on a real file system, for the tests of the pool and its snapshots.
#pragma once
#include <filesystem>

#include "filetree/manifest.h"
#include "sys/volumes/linux_volume_pool.h"
#include "sys/volumes/pool_test.h"

namespace panal::test {

using PoolFiles = std::map<std::string, std::string>;

// One run of a daemon. The pool stays mounted afterwards.
struct PoolDaemon {
  PoolDaemon(const std::string& data_root, const std::string& exec_root,
             const std::string& cgroup_root = "/sys/fs/cgroup")
      : snapshotter(loop, gate, Deadlines(exec_root + "/watchdog", cgroup_root),
                    [](const Deadlines&) { return Result<>{}; }),
        pool(loop, snapshotter, data_root, {}) {}

  void run(const std::function<Task<void>(PoolDaemon&)>& test) {
    const auto run_and_stop = [&]() -> Task<void> {
      co_await test(*this);
      co_await pool.stop();
      loop.stop();
    };
    Scope scope;
    loop.post([&] { scope.spawn(run_and_stop()); });
    loop.run();
  }

  // Takes the next snapshot of the volume "v".
  Task<Result<SnapshotResult>> snapshot(std::vector<VolumeUser> users = {}, Duration max_pause = 1min) {
    SnapshotOptions options{"s" + std::to_string(count + 1), latest(), [users] { return users; }, max_pause};
    auto result = co_await pool.take_snapshot("v", std::move(options));
    if (result && result->changed) ++count;
    co_return result;
  }
  std::string latest() const { return "s" + std::to_string(count); }
  std::string path(const std::string& name) const { return pool.data_path("v") + "/" + name; }

  // Returns the clone of each regular file, or an empty string if the file is empty.
  PoolFiles clones(const std::string& name, const std::string& id = "v") const {
    const VolumeTree tree = pool.snapshot_tree(id, name);
    const Fd file(::open(tree.manifest_path.c_str(), O_RDONLY | O_CLOEXEC));
    ManifestReader manifest = ManifestReader::open(file.get()).value();
    PoolFiles paths;
    while (const auto entry = manifest.next().value())
      if (entry->is_regular())
        paths[entry->path] = entry->size ? tree.content_dir + "/" + entry->content : "";
    return paths;
  }
  PoolFiles contents(const std::string& name) const {
    PoolFiles files = clones(name);
    for (auto& [path, data] : files) data = data.empty() ? "" : read_file(data).value();
    return files;
  }
  PoolFiles live_contents() const {
    PoolFiles files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path("")))
      if (entry.is_regular_file())
        files[entry.path().string().substr(path("").size())] = *read_file(entry.path());
    return files;
  }

  AsioLoop loop;
  FreezerGate gate{loop};
  Snapshotter snapshotter;
  LinuxVolumePool pool;
  int count = 0;
};

inline void with_pool(const std::function<Task<void>(PoolDaemon&)>& test) {
  const test::PrivateDirectory dir;
  PoolDaemon(dir.path, dir.path).run(test);
}

}  // namespace panal::test

// The files of a simulated machine: links, inodes, modes and times, a second file system that can be absent
// or full, and the mounts of containers as the host sees them.
#pragma once
#include <map>
#include <memory>

#include "project/machine/disk.h"

namespace panal::lifetime_sim {

constexpr uint32_t kPersonUid = 1000;
inline const std::string kPersonHome = "/home/ana", kSecondDisk = "/mnt/disk", kDataRoot = "/var/lib/panal";

// The clock, and the life of the process that changes the disk and the engine.
struct Host {
  WallTime now = WallTime(1'800'000'000s);
  std::optional<int> calls_left = {};  // before the process is killed
  bool is_killed = false;
  std::function<void()> between_steps = {};  // for what happens beside the process

  // Precedes each change. A killed process has no further effect.
  Result<> step();
};

struct Inode {
  project::FileStatus status = {};  // Its size counts in addition to that of the content.
  std::string content = {};         // or the target of a link
  std::map<std::string, std::shared_ptr<Inode>, std::less<>> children = {};
  bool is_deleted = false;
};
using InodePtr = std::shared_ptr<Inode>;
using InodesByPath = std::map<std::string, InodePtr>;

class MemoryDisk final : public project::Disk {
 public:
  MemoryDisk(Host& host, std::string name);

  project::FileStatus status(const std::string& path) const override;
  project::FileStatus status_in(const std::string& root, const std::string& path) const override;
  Result<std::vector<std::string>> list(const std::string& path, size_t limit) const override;
  Result<> read(const std::string& path, const project::ByteSink& sink) const override;
  Result<std::string> read_in(const std::string& root, const std::string& path, size_t) const override;
  std::string read_link(const std::string& path) const override;
  std::string find_home(uint32_t uid) const override { return uid == kPersonUid ? kPersonHome : "/root"; }
  std::string identify(const std::string& directory) const override;
  Result<> write(const std::string& root, const std::string& path, project::FileKind kind,
                 const project::ByteSource& content, const project::FileAccess& new_access) override;
  Result<> remove(const std::string& root, const std::string& path) override;
  Result<> save(const std::string& path, const project::ByteSource& content) override;
  Result<> make_directory(const std::string& path, int mode) override;
  Result<> make_owned_directory(const std::string& path, const project::FileAccess& access) override;
  Result<> remove_all(const std::string& path) override;
  Result<Fd> lock(const std::string& directory, project::LockMode mode) override;

  // The remaining members are for people, containers and the checkers.
  enum class Link { kFollow, kKeep };
  InodePtr find(const std::string& path, Link last = Link::kFollow) const;
  // Returns an empty string unless the path leads to a regular file.
  std::string text(const std::string& path) const;
  // Returns the files and links at or below an inode, with `prefix` as its path.
  static InodesByPath list_files(const InodePtr& top, const std::string& prefix);
  // Includes those of the second disk while it is absent.
  InodesByPath list_all_files() const;

  InodePtr make_inode(project::FileType type, const Inode& parent);
  // Returns null if a file is in the way.
  InodePtr make_directories(const std::string& path);
  // Gives the path a new inode. Returns null if a directory with files is in the way.
  InodePtr put(const std::string& path, std::string content,
               project::FileType type = project::FileType::kRegular);
  void overwrite(Inode& file, std::string content) const;
  void erase(const std::string& path);
  enum class Times { kKept, kNew };
  void copy(const std::string& from, const std::string& to, Times times);
  void rename(const std::string& from, const std::string& to);

  bool has_second_disk() const { return find(kSecondDisk) == second_disk_; }
  void mount_second_disk(bool is_present);
  bool is_full(const Inode& inode) const {
    return inode.status.device == 2 ? is_second_disk_full : is_first_disk_full;
  }

  bool is_first_disk_full = false, is_second_disk_full = false;
  std::map<std::string, InodesByPath> views;   // what is below /proc/PID/root and in a writable layer
  std::map<std::string, std::string> written;  // the content that write() has last given each path

 private:
  Host& host_;
  const std::string name_;
  uint64_t last_inode_ = 0;
  InodePtr root_, second_disk_, mount_point_;
};

inline std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }
inline std::string name_of_file(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace panal::lifetime_sim

// Implements HostFiles with Linux system calls.
#pragma once
#include "io/host_files.h"
#include "sys/disk/mount_table.h"

namespace panal {

class LinuxHostFiles final : public HostFiles {
 public:
  Result<FileInfo> stat(const std::string& path, Symlink symlink) override;
  Result<std::vector<std::string>> list_dir(const std::string& path) override;
  Result<bool> is_empty_dir(const std::string& path) override;
  Result<std::string> read_file(const std::string& path, size_t limit_bytes) override;
  Result<std::string> real_path(const std::string& path) override;
  std::string read_link_in_root(const std::string& root, const std::string& path) override;
  Result<bool> escapes_root(const std::string& root, const std::string& path) override;
  Result<> write_file(const std::string& path, std::string_view data, int mode) override;
  Result<> make_dirs(const std::string& path, int mode) override;
  Result<> symlink(const std::string& target, const std::string& path) override;
  Result<> chown(const std::string& path, uint32_t uid, uint32_t gid, Symlink symlink) override;
  Result<> chmod(const std::string& path, uint32_t mode) override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> remove_file(const std::string& path) override;
  Result<> remove_dir(const std::string& path) override;
  Result<> remove_tree(const std::string& path) override;
  std::shared_ptr<void> hold_small_files(const std::string& path) override;
  Result<std::vector<std::string>> mount_flags(const std::string& path) override;
  Result<> make_mount_shared(const std::string& mount_point) override;
  std::shared_ptr<const MountedFileSystems> mounts() override { return mount_table_.read(); }
  void probe(const std::string& path) override { probe_file_system(path); }

 private:
  MountTableCache mount_table_;
};

}  // namespace panal

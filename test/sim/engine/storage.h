// Simulates the database, the mounts of the layer store, and the process that copies a container's files. The
// store has one unpacked layer, and cannot add or export images.
#pragma once
#include "io/database.h"
#include "io/layer_store.h"
#include "io/rootfs_files.h"
#include "sim/engine/machine.h"

namespace panal::engine_sim {

inline const std::string kImageId = "sha256:" + std::string(64, 'a');
// Stores the image that all containers use.
void install_image(Machine& machine);

template <class T = void>
Task<Result<T>> not_simulated() {
  co_return fail(Code::kUnsupported, "this call is not simulated");
}

class SimDatabase final : public Database {
 public:
  SimDatabase(Machine& machine, IoGate& io) : machine_(machine), io_(io) {}

  Result<> put(const std::string& kind, const std::string& id, const std::string& json, Durability) override;
  Result<> put_for_removal(const std::string& kind, const std::string& id, const std::string& json) override;
  Result<> erase(const std::string& kind, const std::string& id, Durability) override;
  WriteSequence begin_sync() override { return machine_.row_writes(); }
  Task<Result<>> wait_synced(WriteSequence until) override;
  Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) override;

  int syncs = 0;

 private:
  Machine& machine_;
  IoGate& io_;
};

class SimLayers final : public LayerStore {
 public:
  SimLayers(Machine& machine, IoGate& io) : machine_(machine), io_(io) {}

  Task<Result<>> mount_rootfs(std::string dir, std::vector<int64_t>, Durability, IdMapping) override {
    return mount(dir);
  }
  Task<Result<>> unmount_rootfs(std::string dir) override;
  Task<Result<>> remove_rootfs(std::string dir) override { return unmount_rootfs(dir); }
  Task<Result<>> mount_device(std::string, std::string, std::string, std::string target) override {
    return mount(target);
  }
  Task<Result<>> unmount_device(std::string target, std::optional<Duration>) override;
  Result<> mount_shm(const std::string& dir, int64_t, IdMapping) override;
  void detach_mounts(const std::string& dir) override { (void)unmount(dir); }
  Result<> unmount(const std::string& target) override;
  Result<> bind_in_root(const std::string&, const std::string&, const std::string& target) override {
    return mount_shm(target, 0, IdMapping::kAsStored);
  }
  Task<Result<>> copy_up(std::string, std::string, std::string target) override {
    return io_.slow_call("populate volume", target, IoGate::Kind::kAllocateDisk);
  }
  Result<std::string> read_in_root(const std::string&, const std::string&) override { return ""; }
  Result<std::string> make_dir_in_root(const std::string& root, const std::string& path, IdMapping) override {
    return root + path;
  }
  std::string layer_dir(int64_t number) const override { return "/data/layers/" + std::to_string(number); }
  std::vector<int64_t> stored_layers() const override { return {1}; }

  Task<Result<std::vector<ArchiveFile>>> open_archive(Source, std::string) override {
    return not_simulated<std::vector<ArchiveFile>>();
  }
  Task<Result<ArchiveFile>> save_blob(Source, std::string) override { return not_simulated<ArchiveFile>(); }
  Task<Result<UnpackedLayer>> unpack(std::string, std::string, BlobVerification, int64_t,
                                     std::function<void(int64_t)>) override {
    return not_simulated<UnpackedLayer>();
  }
  Task<Result<StoredLayer>> save_and_unpack_layer(Source, std::string, int64_t) override {
    return not_simulated<StoredLayer>();
  }
  Task<Result<>> write_archive(std::vector<ArchiveFile>, Sink) override { return not_simulated(); }
  Task<Result<>> mount_directory_overlay(std::string, std::string) override { return not_simulated(); }
  Task<Result<>> remove_layer(int64_t) override { return not_simulated(); }
  Result<> adopt_blob(const std::string&, const std::string&) override { return {}; }
  Result<> write_blob(const std::string&, std::string_view) override { return {}; }
  Task<Result<>> sync() override { co_return Result<>{}; }
  Task<bool> verify_blob(std::string) override { co_return true; }
  std::string blob_path(const std::string& digest) const override { return digest; }
  bool has_blob(const std::string&) const override { return true; }
  void remove_blob(const std::string&) override {}
  std::vector<std::string> stored_blobs() const override { return {}; }
  std::string new_ingest_dir() override { return ""; }
  Task<void> remove_ingest_dir(std::string) override { co_return; }
  std::string mapped_path(const std::string& path) const override { return path; }
  std::string sha256(std::string_view) const override { return ""; }
  std::unique_ptr<Hasher> hasher() const override { return nullptr; }
  Task<int64_t> disk_usage(std::string) override { co_return 0; }

 private:
  Task<Result<>> mount(std::string target);

  Machine& machine_;
  IoGate& io_;
};

class SimRootfsFiles final : public RootfsFiles {
 public:
  SimRootfsFiles(Machine& machine, Loop& loop) : machine_(machine), loop_(loop) {}

  // These take some time, during which the root file system must stay mounted.
  Task<Result<std::string>> stat(RootfsView view, std::string) override;
  Task<Result<>> export_layer(std::string, std::optional<int64_t>, Sink) override;

  Task<Result<>> read_archive(RootfsView, std::string, std::function<Task<Result<>>(std::string)>,
                              Sink) override {
    return not_simulated();
  }
  Task<Result<>> extract_archive(RootfsView, std::string, ExtractOptions, Source) override {
    return not_simulated();
  }
  Task<Result<>> export_rootfs(RootfsView, Sink) override { return not_simulated(); }
  Task<Result<>> list_changes(std::string, std::vector<std::string>, Sink) override {
    return not_simulated();
  }
  Task<Result<CopyDigest>> copy_digest(CopyRequest) override { return not_simulated<CopyDigest>(); }
  Task<Result<>> copy_layer(std::string, CopyRequest, Sink) override { return not_simulated(); }

 private:
  Machine& machine_;
  Loop& loop_;
};

}  // namespace panal::engine_sim

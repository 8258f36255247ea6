// Implements LayerStore on the local disk. Archives are opened only by the sandboxed program panal-unpack.
// The layout below the data root is:
//   blobs/sha256/<hex>  The content store, as in the OCI image layout.
//   layers/<n>/         Unpacked layers, which are overlayfs lower directories.
//   ingest/<id>/        Work in progress, which is removed at startup.
#pragma once

#include "io/entropy.h"
#include "io/layer_store.h"
#include "sys/layers/id_mapping.h"
#include "sys/layers/volume_mounts.h"
#include "sys/layers/volume_populator.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class DiskLayerStore final : public LayerStore {
 public:
  DiskLayerStore(AsioLoop& loop, Entropy& entropy, std::string root, std::string unpack_path);
  // Creates the directories and removes unfinished ingests.
  Result<> open();
  // Sets the ID map for IdMapping::kMapped. Call it after open(). It creates its mounts in `dir`.
  Result<> map_ids(const IdMap& id_map, const std::string& dir) { return mapped_root_.mount(id_map, dir); }

  Task<Result<std::vector<ArchiveFile>>> open_archive(Source source, std::string ingest_dir) override;
  Task<Result<ArchiveFile>> save_blob(Source source, std::string file) override;
  Task<Result<UnpackedLayer>> unpack(std::string blob_file, std::string digest, BlobVerification verification,
                                     int64_t number, std::function<void(int64_t)> progress) override;
  Task<Result<StoredLayer>> save_and_unpack_layer(Source source, std::string file, int64_t number) override;
  Task<Result<>> write_archive(std::vector<ArchiveFile> files, Sink sink) override;
  Task<Result<>> sync() override;
  Task<bool> verify_blob(std::string digest) override;
  Result<> adopt_blob(const std::string& file, const std::string& digest) override;
  Result<> write_blob(const std::string& digest, std::string_view data) override;
  std::string blob_path(const std::string& digest) const override;
  bool has_blob(const std::string& digest) const override;
  void remove_blob(const std::string& digest) override;
  std::string layer_dir(int64_t number) const override { return root_ + "/layers/" + std::to_string(number); }
  Task<Result<>> remove_layer(int64_t number) override;
  std::vector<int64_t> stored_layers() const override;
  std::vector<std::string> stored_blobs() const override;
  std::string new_ingest_dir() override;
  Task<void> remove_ingest_dir(std::string dir) override;
  Task<Result<>> mount_rootfs(std::string dir, std::vector<int64_t> layers, Durability durability,
                              IdMapping mapping) override;
  Task<Result<>> mount_directory_overlay(std::string dir, std::string lower) override;
  std::string mapped_path(const std::string& path) const override { return mapped_root_.mapped_path(path); }
  Task<Result<>> unmount_rootfs(std::string dir) override;
  Task<Result<>> remove_rootfs(std::string dir) override;
  Result<> mount_shm(const std::string& dir, int64_t size_bytes, IdMapping mapping) override;
  void detach_mounts(const std::string& dir) override;
  Task<Result<>> mount_device(std::string device, std::string type, std::string options,
                              std::string target) override;
  Result<> unmount(const std::string& target) override { return unmount_all(target); }
  Result<> bind_in_root(const std::string& root, const std::string& path,
                        const std::string& target) override {
    return mount_subpath(root, path, target);
  }
  Result<std::string> read_in_root(const std::string& root, const std::string& path) override;
  Result<std::string> make_dir_in_root(const std::string& root, const std::string& path,
                                       IdMapping mapping) override;
  Task<Result<>> unmount_device(std::string target, std::optional<Duration> flush_timeout) override;
  Task<Result<>> copy_up(std::string root, std::string path, std::string target) override {
    return populator_.populate(std::move(root), std::move(path), std::move(target));
  }
  std::string sha256(std::string_view data) const override;
  std::unique_ptr<Hasher> hasher() const override;
  Task<int64_t> disk_usage(std::string dir) override;

 private:
  // Runs panal-unpack to fill the directory of layer `number`, and removes that directory after a failure.
  // `args` are the panal-unpack command and the arguments that precede the layer's directory.
  Task<Result<StoredLayer>> unpack_into_layer(std::vector<std::string> args, int64_t number, Source source,
                                              std::function<void(int64_t)> progress);
  Task<Result<>> copy_directory(std::string root, std::string path, std::string target);
  const IdMap& id_map_for(IdMapping mapping) const;
  Task<Result<>> mount_layers(std::string dir, std::string lower, Durability durability, IdMapping mapping);

  AsioLoop& loop_;
  Entropy& entropy_;
  std::string root_, unpack_path_;
  IdMappedRoot mapped_root_;
  VolumePopulator populator_;
};

}  // namespace panal

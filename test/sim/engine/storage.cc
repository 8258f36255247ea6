#include "sim/engine/storage.h"

#include "model/image_json.h"

namespace panal::engine_sim {

void install_image(Machine& machine) {
  Layer layer{.chain_id = "sha256:" + std::string(64, 'b'), .number = 1};
  Image image;
  image.id = kImageId;
  image.chain_ids = {layer.chain_id};
  image.diff_ids = image.chain_ids;
  image.layer_digests = image.chain_ids;
  machine.write_row({"layer", layer.chain_id}, encode_json(layer));
  machine.write_row({"image", image.id}, encode_json(image));
  machine.sync_rows(machine.row_writes());
}

Result<> SimDatabase::put(const std::string& kind, const std::string& id, const std::string& json,
                          Durability) {
  TRYV(io_.call("write " + kind, id, IoGate::Kind::kAllocateDisk));
  machine_.write_row({kind, id}, json);
  return {};
}

// As in the real database, this and erase() work on a full disk.
Result<> SimDatabase::put_for_removal(const std::string& kind, const std::string& id,
                                      const std::string& json) {
  TRYV(io_.call("write " + kind, id));
  machine_.write_row({kind, id}, json);
  return {};
}

Result<> SimDatabase::erase(const std::string& kind, const std::string& id, Durability) {
  TRYV(io_.call("erase " + kind, id));
  machine_.write_row({kind, id}, std::nullopt);
  return {};
}

Task<Result<>> SimDatabase::wait_synced(WriteSequence until) {
  ++syncs;
  CO_TRYV(co_await io_.slow_call("sync", "database"));
  machine_.sync_rows(until);
  co_return Result<>{};
}

Result<std::vector<std::pair<std::string, std::string>>> SimDatabase::list(const std::string& kind) {
  std::vector<std::pair<std::string, std::string>> rows;
  for (const auto& [key, json] : machine_.rows)
    if (key.first == kind) rows.emplace_back(key.second, json);
  return rows;
}

Task<Result<>> SimLayers::mount(std::string target) {
  CO_TRYV(co_await io_.slow_call("mount", target, IoGate::Kind::kAcquire));
  if (target.ends_with("/rootfs")) CO_TRYV(machine_.files.make_dirs(target + "/diff"));
  machine_.mounts.insert(target);
  co_return Result<>{};
}

Task<Result<>> SimLayers::unmount_rootfs(std::string dir) {
  if (!machine_.mounts.contains(dir)) co_return Result<>{};
  CO_TRYV(co_await unmount_device(dir, std::nullopt));
  if (const std::string id = dir.substr(kContainersDir.size() + 1, 64); machine_.pid_of(id))
    machine_.violate("container " + id + " has lost its root file system");
  co_return Result<>{};
}

Task<Result<>> SimLayers::unmount_device(std::string target, std::optional<Duration>) {
  CO_TRYV(co_await io_.slow_call("unmount", target));
  machine_.mounts.erase(target);
  co_return Result<>{};
}

Result<> SimLayers::mount_shm(const std::string& dir, int64_t, IdMapping) {
  TRYV(io_.call("mount", dir, IoGate::Kind::kAcquire));
  machine_.mounts.insert(dir);
  return {};
}

Result<> SimLayers::unmount(const std::string& target) {
  TRYV(io_.call("unmount", target));
  machine_.mounts.erase(target);
  return {};
}

Task<Result<std::string>> SimRootfsFiles::stat(RootfsView view, std::string) {
  const auto lease = std::move(view.lease);  // released when the operation ends
  co_await loop_.sleep(machine_.random.between(Duration(1ms), Duration(1s)));
  if (!machine_.mounts.contains(view.root.substr(0, view.root.rfind('/'))))
    machine_.violate("a file operation has lost the root file system " + view.root);
  co_return "{}";
}

Task<Result<>> SimRootfsFiles::export_layer(std::string, std::optional<int64_t>, Sink) {
  co_await loop_.sleep(machine_.random.between(Duration(1ms), Duration(1s)));
  co_return Result<>{};
}

}  // namespace panal::engine_sim

#include "engine/disk/disk_usage.h"

#include <sys/stat.h>

#include <cstdlib>

#include "base/fd.h"
#include "base/shell_words.h"
#include "io/shares.h"

namespace panal {

static constexpr Duration kMeasurementWait = 2s;
static constexpr Duration kMeasurementLifetime = 15min;

// Returns the disk space that a regular file occupies, or 0 if there is no such file. That can be less than
// its size, because log files have holes where their lines were already converted.
static int64_t allocated_bytes(const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return 0;
  return std::min<int64_t>(info.st_size, int64_t{info.st_blocks} * 512);
}

// Returns the disk space of the JSON log and of the raw log that conmon writes. Matching by prefix includes
// their rotated files.
static int64_t log_bytes_in(const std::string& container_dir, const std::string& container_id) {
  const std::string json_log = json_log_path(container_dir, container_id);
  const std::string raw_log = raw_log_path(container_dir);
  int64_t bytes = 0;
  for (const auto& name : list_dir_or_empty(container_dir)) {
    const std::string path = container_dir + "/" + name;
    if (path.starts_with(json_log) || path.starts_with(raw_log)) bytes += allocated_bytes(path);
  }
  return bytes;
}

Task<int64_t> log_bytes(Loop& loop, const Containers& containers, const Container& container) {
  return blocking(
      loop, [dir = containers.dir(container), id = container.id] { return log_bytes_in(dir, id); },
      Lane::kLong);
}

int64_t archive_bytes(const LayerStore& layers, const Layer& layer) {
  return allocated_bytes(layers.blob_path(layer.blob_digest));
}

static bool is_on_same_disk(const std::string& path, const std::string& other) {
  struct stat first{};
  struct stat second{};
  return ::stat(path.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

Task<std::vector<DiskConsumer>> DiskUsage::consumers() {
  const auto space = disk_space(deps_.data_root);
  if (!space || !is_almost_full(*space)) co_return std::vector<DiskConsumer>();
  // A measurement is reused until the disk usage changes by more than 1% or it expires.
  const bool changed = std::llabs(space->used_bytes - measured_used_bytes_) > space->used_bytes / 100;
  if (!measuring_ && (changed || deps_.loop.now() - measured_at_ > kMeasurementLifetime)) {
    measuring_ = true;
    scope_.spawn(refresh(space->used_bytes));
    // After the timeout, the caller gets the last result.
    co_await measured_.wait_until(deps_.loop, [this] { return !measuring_; }, kMeasurementWait);
  }
  co_return consumers_;
}

Task<std::optional<std::string>> DiskUsage::warning() {
  const auto space = disk_space(deps_.data_root);
  if (!space || !is_almost_full(*space)) co_return std::nullopt;
  std::vector<DiskConsumer> measured = co_await consumers();
  co_return disk_warning(deps_.data_root, *space, std::move(measured));
}

Task<std::vector<DiskConsumer>> DiskUsage::measure() {
  std::vector<DiskConsumer> consumers;
  co_await measure_images(consumers);
  co_await measure_containers(consumers);
  co_await measure_volumes(consumers);
  co_return consumers;
}

Task<void> DiskUsage::refresh(int64_t used_bytes) {
  consumers_ = co_await measure();
  measured_used_bytes_ = used_bytes;
  measured_at_ = deps_.loop.now();
  measuring_ = false;
  measured_.notify(deps_.loop);
}

Task<void> DiskUsage::measure_images(std::vector<DiskConsumer>& consumers) {
  DiskConsumer images{"images", "Remove unused images with docker image prune -a."};
  DiskConsumer cache{"build cache", "Remove the build cache with docker builder prune."};
  images.key = "images";
  cache.key = "build-cache";
  images.command = "panal image prune -a";
  cache.command = "panal builder prune";
  std::set<std::string> counted;
  // Hidden images are untagged build steps, which make up the build cache.
  for (const bool hidden : {false, true})  // a layer that both have belongs to the image
    for (const auto& [id, image] : deps_.images.all()) {
      if (image.is_hidden() != hidden) continue;
      for (const auto& chain : image.chain_ids)
        if (const Layer* layer = deps_.images.layer(chain); layer && counted.insert(chain).second)
          (hidden ? cache : images).size_bytes += layer->size_bytes + archive_bytes(deps_.layers, *layer);
    }
  cache.size_bytes += co_await deps_.layers.disk_usage(deps_.data_root + "/builds");
  consumers.push_back(std::move(images));
  consumers.push_back(std::move(cache));
}

Task<void> DiskUsage::measure_containers(std::vector<DiskConsumer>& consumers) {
  DiskConsumer logs{"container logs",
                    "Recreate the container with --log-opt max-size, or update its service with that and "
                    "--log-driver. That needs free space, so on a full disk, first remove the container with "
                    "panal rm -f. That deletes its log and its own files, and its successor gets new "
                    "anonymous volumes."};
  DiskConsumer layers{"files written by containers", "Delete the files, or remove the container."};
  for (const LivePtr& live : deps_.containers.records().snapshot()) {
    const int64_t logged = co_await log_bytes(deps_.loop, deps_.containers, live->record);
    const int64_t written = co_await deps_.layers.disk_usage(deps_.containers.rootfs(live->record) + "/diff");
    logs.add(live->record.name, logged);
    layers.add(live->record.name, written);
  }
  logs.key = "logs";
  layers.key = "containers";
  if (!logs.largest.empty()) logs.command = "panal logs --tail 20 " + shell_quote(logs.largest[0].name);
  if (!layers.largest.empty()) layers.command = "panal diff " + shell_quote(layers.largest[0].name);
  consumers.push_back(std::move(logs));
  consumers.push_back(std::move(layers));
}

Task<void> DiskUsage::measure_volumes(std::vector<DiskConsumer>& consumers) {
  DiskConsumer volumes{"volumes",
                       "List them with docker system df -v, and delete the data that you do not need."};
  volumes.key = "volumes";
  volumes.command = "panal system df -v";
  std::vector<Volume> local;
  for (const auto& [name, volume] : deps_.volumes.all())
    // A plugin's volume, or one with the option "device", mounts storage from elsewhere.
    if (!volume.options.contains("device") && !deps_.volumes.is_plugin(volume.driver))
      local.push_back(volume);
  for (const Volume& volume : local) {
    const auto compare = [root = deps_.data_root](HostFiles&, const std::string& path) -> Result<bool> {
      return is_on_same_disk(path, root);
    };
    if (!(co_await deps_.volumes.shares().access(UserPath(volume.mountpoint), compare)).value_or(false))
      continue;
    const int64_t bytes = co_await deps_.layers.disk_usage(volume.mountpoint);
    volumes.add(volume.name, bytes);
  }
  consumers.push_back(std::move(volumes));
  // The volumes in the pool's image are on a file system of their own, so they were skipped above.
  DiskConsumer pool{"cluster volumes", "Remove the snapshots and replicas that you do not need."};
  pool.key = "cluster-volumes";
  pool.command = "panal volume status";
  pool.size_bytes = allocated_bytes(deps_.data_root + "/pool/image");
  if (pool.size_bytes > 0) consumers.push_back(std::move(pool));
}

}  // namespace panal

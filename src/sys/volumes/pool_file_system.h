// The file system that holds the node's cluster volumes: the data root if it has reflinks, otherwise an XFS
// image, and plain directories if the host cannot mount one. The choice stands until the pool is destroyed.
// It runs on the event loop, and keeps an image larger than its contents.
//
//   pool/volumes    the root, on which the image is mounted
//   pool/image      the image
//   pool/fallback   the reason for plain directories
#pragma once
#include "io/async_mutex.h"
#include "io/volume_pool.h"
#include "sys/loop/asio_loop.h"
#include "sys/volumes/pool_image.h"

namespace panal {

class PoolFileSystem {
 public:
  PoolFileSystem(AsioLoop& loop, const std::string& data_root);
  const std::string& root() const { return root_; }
  // Returns the names in the root that do not start with a period.
  Result<std::vector<std::string>> list_volumes() const;
  PoolStatus status() const;
  // Any thread may call it while a volume exists or is being created.
  PoolStatus::Kind kind() const { return kind_; }

  // Mounts the pool if there is one.
  Task<Result<>> open();
  // Creates the pool if necessary. It is not destroyed before `use` has returned, which runs on a thread.
  Task<Result<>> create(std::function<Result<>()> use);
  Task<void> destroy_if_empty();
  // Grows the image, if there is one, so that `bytes` more can be written, and delays its next shrinking.
  // Fails with kPoolFull if there is not enough room.
  Task<Result<>> reserve(int64_t bytes);
  // Ends the monitor of the image's size. The pool stays mounted.
  Task<void> stop();

 private:
  bool is_open() const;
  Task<Result<>> open_locked();
  Task<Result<>> choose_storage();
  Task<Result<>> create_image(int64_t size_bytes);
  Task<Result<>> mount_image();
  Task<Result<>> resize(int64_t expected_bytes);
  int64_t plan_resize(int64_t expected_bytes) const;
  Task<void> monitor_size();

  AsioLoop& loop_;
  std::string data_root_, dir_, root_;
  PoolImage image_;
  PoolStatus::Kind kind_ = PoolStatus::Kind::kUnopened;
  std::string fallback_reason_;
  AsyncMutex mutex_;                // Held for every change to the pool itself.
  bool has_resize_failed_ = false;  // The last attempt has failed, so the image may be unable to grow.
  MonoTime shrink_after_;
  CancelToken stop_;
  Scope monitor_;
};

}  // namespace panal

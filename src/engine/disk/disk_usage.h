// DiskUsage measures what fills the data root's disk, for `docker info`, the list of problems and the web UI.
// It measures only on request. The daemon owns it, and it runs on the event loop's thread.
#pragma once
#include <optional>

#include "engine/containers/containers.h"
#include "engine/disk/disk_warning.h"

namespace panal {

// The size of a container's log files, whatever its log driver.
Task<int64_t> log_bytes(Loop& loop, const Containers& containers, const Container& container);
// The size of the archive that is kept next to an unpacked layer, for pushes and for other nodes.
int64_t archive_bytes(const LayerStore& layers, const Layer& layer);

class DiskUsage {
 public:
  struct Dependencies {
    Loop& loop;
    Images& images;
    LayerStore& layers;
    Containers& containers;
    Volumes& volumes;
    std::string data_root;
  };
  explicit DiskUsage(Dependencies dependencies) : deps_(std::move(dependencies)) {}

  // Returns none while the disk has room, or until the first measurement has ended. Waits at most two seconds
  // for a measurement.
  Task<std::vector<DiskConsumer>> consumers();
  // Returns the warning for `docker info`, or nullopt while the disk has room. It waits like consumers().
  Task<std::optional<std::string>> warning();
  // Measures now, however full the disk is and however long that takes.
  Task<std::vector<DiskConsumer>> measure();

 private:
  Task<void> refresh(int64_t used_bytes);
  Task<void> measure_images(std::vector<DiskConsumer>& consumers);
  Task<void> measure_containers(std::vector<DiskConsumer>& consumers);
  Task<void> measure_volumes(std::vector<DiskConsumer>& consumers);

  Dependencies deps_;
  std::vector<DiskConsumer> consumers_;  // of the last measurement
  int64_t measured_used_bytes_ = 0;      // of the whole disk at that time
  MonoTime measured_at_;
  bool measuring_ = false;
  Event measured_;
  Scope scope_;
};

}  // namespace panal

// Records which file systems hold the data of a Compose container, and finds out later whether they are still
// mounted. A file system is known by its mount point, because devices change their names. It creates nothing.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/records.h"
#include "engine/volumes/volumes.h"

namespace panal {

class DataDisks {
 public:
  DataDisks(const ContainerHost& host, Records& records, const Volumes& volumes)
      : host_(host), records_(records), volumes_(volumes) {}

  // Returns the value for ContainerState::disks. It covers every Compose container, because a deployment can
  // adopt one without restarting it.
  Task<Result<MountPointsByPath>> locate(const Container& c);
  // In the background, records the disks of a running container that an earlier release has started.
  void adopt(const LivePtr& live) { scope_.spawn(record_missing(live)); }
  // Returns a hold unless the data is known to be where the latest run had it.
  Task<std::optional<lifecycle::RestartHold>> check(LivePtr live);
  bool is_idle() const { return scope_.size() == 0; }

 private:
  std::set<std::string> data_paths(const Container& c) const;
  Task<void> record_missing(LivePtr live);

  const ContainerHost& host_;
  Records& records_;
  const Volumes& volumes_;
  Scope scope_;
};

}  // namespace panal

// Knows which named volumes of the "local" driver have data. It reads a volume only after it was marked.
#pragma once
#include "engine/volumes/volumes.h"

namespace panal {

class VolumeContents {
 public:
  VolumeContents(Loop& loop, const Volumes& volumes, HostFiles& files)
      : loop_(loop), volumes_(volumes), files_(files) {}

  // The volume need not exist.
  void mark(const std::string& name) { marked_.insert(name); }
  void mark_all();
  bool has_marks() const { return !marked_.empty(); }
  // Reads the marked volumes. One that cannot be read counts as having data, and so does one in `mounted`,
  // because a running container can write to it at any time.
  Task<void> check(std::set<std::string> mounted);

  const std::set<std::string>& with_data() const { return with_data_; }

 private:
  Loop& loop_;
  const Volumes& volumes_;
  HostFiles& files_;
  std::set<std::string> marked_, with_data_;
};

}  // namespace panal

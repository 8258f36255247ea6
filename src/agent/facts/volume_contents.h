// Knows which named volumes of the "local" driver have data. It reads a volume after it was marked, and
// again at growing intervals while it is mounted and empty.
#pragma once
#include "engine/volumes/volumes.h"

namespace panal {

class VolumeContents {
 public:
  VolumeContents(Loop& loop, const Volumes& volumes) : loop_(loop), volumes_(volumes) {}

  // The volume need not exist.
  void mark(const std::string& name) { marked_.insert(name); }
  void mark_all();
  bool has_marks() const { return !marked_.empty() || !mounted_empty_.empty(); }
  // Reads the marked volumes. One that cannot be read counts as having data. An empty one in `mounted` is
  // read again by each call, because a running container can write to it at any time.
  Task<void> check(std::set<std::string> mounted);
  // Returns when check() is due without a new mark, or MonoTime::max().
  MonoTime next_check() const { return next_check_; }

  const std::set<std::string>& with_data() const { return with_data_; }

 private:
  Loop& loop_;
  const Volumes& volumes_;
  std::set<std::string> marked_, with_data_, mounted_empty_;
  MonoTime last_marked_ = {}, next_check_ = MonoTime::max();
};

}  // namespace panal

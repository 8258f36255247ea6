// Copies an image's files into an empty volume. A volume is populated completely or stays empty, even if the
// daemon crashes or several containers start with it at once.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "base/result.h"
#include "io/event.h"
#include "io/loop.h"

namespace panal {

class VolumePopulator {
 public:
  // Copies the directory `path` in the root filesystem `root` into `target`.
  using Copy = std::function<Task<Result<>>(std::string root, std::string path, std::string target)>;
  VolumePopulator(Loop& loop, Copy copy) : loop_(loop), copy_(std::move(copy)) {}

  // Does nothing if the volume at `target` has data, or if the image has no such directory. The files of an
  // interrupted copy do not count as data, and are deleted first.
  Task<Result<>> populate(std::string root, std::string path, std::string target);

 private:
  Task<Result<>> populate_if_empty(std::string root, std::string path, std::string target);

  Loop& loop_;
  const Copy copy_;
  std::set<std::string> populating_;  // The targets of the calls in progress.
  Event populated_;
};

}  // namespace panal

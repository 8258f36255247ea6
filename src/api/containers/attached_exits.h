// Lets an attached client read the exit code of an --rm container after the end of its output. Docker's
// removal is slow enough for that. Panal removes the container at once, and keeps a copy of its record for a
// moment.
#pragma once
#include "engine/containers/containers.h"

namespace panal {

class AttachedExits {
 public:
  struct Attachment {
    std::string id, name;
    LivePtr exited = nullptr;
  };

  // Registers an attach request, which holds the result. Returns null for a container without --rm.
  std::shared_ptr<Attachment> add(const Container& c);
  // Call this at the end of the output. It does nothing unless the container's removal has begun.
  static void keep(Loop& loop, std::shared_ptr<Attachment> attachment, const LiveContainer& live);
  // Like Containers::find(), but falls back to a kept copy.
  Result<LivePtr> find(Containers& containers, const std::string& reference) const;
  // A client that has requested or awaited the removal must not find the container afterwards.
  void forget(const std::string& reference);

 private:
  std::vector<std::weak_ptr<Attachment>> attachments_;  // the oldest first
};

}  // namespace panal

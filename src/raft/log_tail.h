// The entries of the Raft log that a replica keeps in memory: those after its snapshot, and a few before it
// for slow followers.
#pragma once
#include <deque>

#include "raft/core.h"

namespace panal::raft {

struct LogTail {
  Index start = 1;  // The index of entries[0].
  std::deque<Entry> entries;

  // Returns the index after the last entry.
  Index end() const { return start + entries.size(); }
  // Returns null if the entry is not in memory.
  const Entry* at(Index index) const {
    return index >= start && index < end() ? &entries[index - start] : nullptr;
  }
};

}  // namespace panal::raft

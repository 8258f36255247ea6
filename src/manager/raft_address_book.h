// Remembers where the other Raft members have recently said that they are. The Raft configuration can record
// a new address only while there is a quorum, and reaching a quorum may need that address, so these entries
// take precedence. They exist only in memory and expire, after which the configuration applies again.
#pragma once
#include <map>

#include "base/time.h"
#include "raft/core.h"

namespace panal {

class RaftAddressBook {
 public:
  // A member that is in contact renews its entry with every message.
  static constexpr Duration kLifetime = 10s;

  void learn(raft::Id id, const std::string& address, MonoTime now) {
    Entry& entry = entries_[id];
    entry.address = address;
    entry.expires = now + kLifetime;
  }

  // Returns null if the member has no current entry.
  const std::string* find(raft::Id id, MonoTime now) const {
    const auto it = entries_.find(id);
    return it != entries_.end() && now < it->second.expires ? &it->second.address : nullptr;
  }

 private:
  struct Entry {
    std::string address;
    MonoTime expires;
  };
  std::map<raft::Id, Entry> entries_;
};

}  // namespace panal

// Services that follow their image's tag (panal.follow-tag): when the tag leads to another digest, that is
// rolled out like a user's update, in the window that the service allows. Each digest once: who rolls it back
// keeps what was.
//
// A result applies only to services whose digest is older than the lookup. Another digest may be newer.
//
// One question at a time and per image, for the whole swarm; the answers are the leader's memory only. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

class TagFollower {
 public:
  struct LookupRequest {
    std::string image;          // "nginx:1", without a digest
    std::string registry_auth;  // of a service that runs it
  };
  /// What is to be looked up now; it counts as asked.
  std::optional<LookupRequest> next_lookup(const Store& store, WallTime wall, MonoTime now);
  /// `digest`: where the tag leads.
  void record_result(const std::string& image, const std::string& digest);
  /// After a failure no service follows the previous result, which may be outdated. A lookup that began in an
  /// earlier term as leader is ignored.
  void finish_lookup(const std::string& image, const Result<std::string>& digest);
  void update_services(Draft& draft) const;

 private:
  struct Lookup {
    MonoTime started;
    uint64_t index = 0;            // of the store at that time
    std::set<std::string> pinned;  // the digests that services had for the image at that time
    bool covers(const Service& service, const std::string& digest) const {
      return service.meta.user_version <= index || pinned.contains(digest);
    }
  };
  struct Resolved {
    std::string digest;
    Lookup lookup;
  };
  std::map<std::string, Lookup> lookups_;  // the latest, by image
  std::map<std::string, Resolved> results_;
};

}  // namespace panal

// The TagFollower updates services with the label panal.follow-tag when their image's tag resolves to a new
// digest. It rolls the digest out like a user's update, within the service's update window. Each digest is
// rolled out once, so a rollback stays in effect.
//
// A result applies only to services whose digest is older than the lookup, because any other digest may be
// newer than the result. The caller performs the lookups, one per image for the whole swarm. Results live
// only in the leader's memory.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// What an image's tag refers to.
struct ResolvedImage {
  std::string digest;
  std::vector<std::string> platforms = {};  // as Placement::image_platforms
};

class TagFollower {
 public:
  struct LookupRequest {
    std::string image;          // such as "nginx:1", without a digest
    std::string registry_auth;  // from a service that uses the image
  };
  // Returns the next image that is due for a lookup, and marks that lookup as started.
  std::optional<LookupRequest> next_lookup(const Store& store, WallTime wall, MonoTime now);
  // Records the digest that the image's tag resolves to.
  void record_result(const std::string& image, ResolvedImage resolved);
  // Ends a lookup from next_lookup(), and records its result. After a failure no service follows the previous
  // result, which may be outdated. A lookup that began in an earlier term as leader is ignored.
  void finish_lookup(const std::string& image, const Result<ResolvedImage>& resolved);
  // Starts a rolling update for each service whose tag has resolved to a new digest.
  void update_services(Draft& draft) const;

 private:
  struct Lookup {
    MonoTime started;
    uint64_t index = 0;            // the store's index when the lookup started
    std::set<std::string> pinned;  // the digests that services had for the image then
    // Returns true if the service's spec or its pinned `digest` predates the lookup.
    bool covers(const Service& service, const std::string& digest) const {
      return service.meta.user_version <= index || pinned.contains(digest);
    }
  };
  struct Resolved {
    ResolvedImage image;
    Lookup lookup;
  };
  std::map<std::string, Lookup> lookups_;  // the latest lookup, by image
  std::map<std::string, Resolved> results_;
};

}  // namespace panal
